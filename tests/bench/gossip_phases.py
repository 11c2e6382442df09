# SPDX-License-Identifier: Apache-2.0
"""The phases of the measurement: each does something to a cluster, and adds samples.

Times in samples are milliseconds. None is a time that never came. A cluster goes through the
phases in the order of PHASES.
"""

import concurrent.futures
import os
import random
import signal
import subprocess
import time
from dataclasses import dataclass

from gossip_cluster import JOINERS

BROADCAST_BYTES = 200
HEARD_SECONDS = 3  # a broadcast that a member has not heard by then is missed
LONGEST_SECONDS = 60
BURNERS = 48


@dataclass(frozen=True)
class Lengths:
    """Durations and repetitions. Our gossip gets more repetitions where it is faster."""
    boots: int = 1
    our_boots: int = 6
    settle: float = 5
    idle: float = 10
    broadcasts: int = 6
    our_broadcasts: int = 40
    lossy_seconds: float = 5
    lossy_rate: float = 5
    our_lossy_rate: float = 25
    deaths: float = 4  # seconds for each kind of death, but at least one death
    our_deaths: float = 10
    second_deaths: int = 1
    loss: float = 12
    stops: tuple = (5,)
    flaps: int = 1
    starve: float = 20


LONG = Lengths(boots=10, our_boots=100, settle=20, idle=60, broadcasts=60, our_broadcasts=1000, lossy_seconds=400,
               deaths=120, our_deaths=120, second_deaths=5, loss=120, stops=(1, 2, 5), flaps=20, starve=120)


@dataclass(frozen=True)
class Phase:
    """`alone`: no other cluster has a phase at the same time, because this
    one measures short times."""
    name: str
    goals: str
    act: object
    alone: bool = False
    sizes: tuple = ()  # other sizes skip this phase
    short_sizes: tuple = ()  # in short runs, other sizes skip this phase


# ---- boot and rest -----------------------------------------------------------------------------

def boot(cluster, _):
    """Starts all members, JOINERS at a time. The first one is the seed."""
    def start_and_join(_):
        cluster.join(cluster.start())
        return time.monotonic_ns()

    begun = time.monotonic_ns()
    cluster.start()
    with concurrent.futures.ThreadPoolExecutor(JOINERS) as joiners:
        joined = max(joiners.map(start_and_join, range(cluster.size - 1)))
    done = cluster.wait(LONGEST_SECONDS, cluster.all_see_all)
    cluster.sample("boot", None if done is None else max(0, done - joined) / 1e6)
    cluster.sample("boot_whole", None if done is None else (done - begun) / 1e6)


def idle(cluster, lengths):
    time.sleep(lengths.settle)
    before, cpu, begun = cluster.sent(), cluster.cpu_seconds(), time.monotonic()
    time.sleep(lengths.idle)
    sent, passed = cluster.sent(), time.monotonic() - begun
    members = len(cluster.living())
    for i, what in enumerate(("packets", "bytes")):
        total = sum(sent[protocol][i] - before[protocol][i] for protocol in sent)
        cluster.sample(what, total / passed / members)
    cluster.sample("cpu", 100 * (cluster.cpu_seconds() - cpu) / passed / members)
    cluster.sample("rss", cluster.memory("Rss") / 1024 / len(cluster.pids()))
    cluster.sample("pss", cluster.memory("Pss") / members)


# ---- broadcasts --------------------------------------------------------------------------------

def broadcast(cluster, origin, name):
    cluster.ask(origin, "BCAST", f"{name} {BROADCAST_BYTES}")


def broadcasts(cluster, lengths):
    """Sends broadcasts one at a time, from random members."""
    size = len(cluster.living())
    for i in range(lengths.our_broadcasts if cluster.kind.is_ours else lengths.broadcasts):
        name = str(i + 1)
        broadcast(cluster, cluster.pick(), name)
        times = cluster.wait(HEARD_SECONDS, lambda: heard_by(cluster, name, size))
        cluster.sample("broadcast", None if times is None else (max(times) - min(times)) / 1e6)
        cluster.sample("missed", int(times is None))
        time.sleep(0.05)


def heard_by(cluster, name, size):
    times = cluster.heard.get(name, {}).values()
    return list(times) if len(times) >= size else None


def lossy_broadcasts(cluster, lengths):
    """Sends many broadcasts while each link loses 5 % of its packets."""
    size = len(cluster.living())
    rate = lengths.our_lossy_rate if cluster.kind.is_ours else lengths.lossy_rate
    names = [str(1_000_000 + i) for i in range(int(rate * lengths.lossy_seconds))]
    cluster.lose(5)
    begun = time.monotonic()
    for i, name in enumerate(names):
        time.sleep(max(0, begun + i / rate - time.monotonic()))
        broadcast(cluster, cluster.pick(), name)
    time.sleep(HEARD_SECONDS)  # the full time for a missed broadcast, while packets are still lost
    cluster.lose_nothing()
    with cluster.lock:
        for name in names:
            cluster.sample("missed_lossy", int(heard_by(cluster, name, size) is None))


# ---- deaths ------------------------------------------------------------------------------------

def kills(cluster, lengths):
    repeat_death(cluster, lengths, cluster.kill, "kill")


def black_holes(cluster, lengths):
    # In a cluster of three, memberlist and serf detect the second death later than the first.
    # Another phase measures that.
    once = cluster.size == 3 and not cluster.kind.is_ours
    repeat_death(cluster, lengths, cluster.silence, "silent", once)


def second_deaths(cluster, lengths):
    """The newest member dies, so that both others remember the death before it."""
    for _ in range(lengths.second_deaths):
        die(cluster, cluster.silence, "second", cluster.living()[-1:])
        replace(cluster)


def repeat_death(cluster, lengths, fault, name, once=False):
    end = time.monotonic() + (lengths.our_deaths if cluster.kind.is_ours else lengths.deaths)
    while True:
        die(cluster, fault, name, [cluster.pick()])
        replace(cluster)
        if once or time.monotonic() > end:
            return


def die(cluster, fault, name, victims):
    """The victims die at once. Then waits for the verdicts of all others."""
    time.sleep(random.random())  # at a random time between two probes
    begun = time.monotonic_ns()
    fault(victims)
    for verdict, word in (("F", "unreachable"), ("D", "dead")):
        times = cluster.wait(LONGEST_SECONDS, lambda: cluster.verdict_of_all(victims, verdict))
        for which, part in enumerate(("first", "all")):
            cluster.sample(f"{name}_{word}_{part}",
                           None if times is None else (times[which] - begun) / 1e6)


def replace(cluster):
    """A new member joins while nothing else happens."""
    time.sleep(1)
    member = cluster.start()
    time.sleep(0.2)
    begun = time.monotonic_ns()
    cluster.join(member)
    known = cluster.wait(LONGEST_SECONDS, lambda: cluster.known_by_all(member))
    cluster.sample("join", None if known is None else (known - begun) / 1e6)
    cluster.wait(LONGEST_SECONDS, cluster.all_see_all)


def mass_death(cluster, _):
    victims = random.sample(cluster.living()[1:], len(cluster.living()) // 5)
    die(cluster, cluster.silence, "mass", victims)


# ---- faults that are not deaths -----------------------------------------------------------------

def wrong_since(cluster, mark, name, about=None, by=None):
    """Adds the number of wrong verdicts since `mark`. With `about` or `by`, only the verdicts
    on or by these members count."""
    with cluster.lock:
        wrong = [each for each in cluster.wrong[mark:]
                 if (about is None or cluster.members[each[2]] in about)
                 and (by is None or cluster.members[each[1]] in by)]
    for verdict, word in (("F", "unreachable"), ("D", "dead")):
        cluster.sample(f"{name}_{word}", sum(each[3] == verdict for each in wrong))


def loss_at_one(cluster, lengths):
    lose(cluster, lengths, "loss_one", 30, cluster.pick())


def loss_everywhere(cluster, lengths):
    lose(cluster, lengths, "loss_all", 10)


def lose(cluster, lengths, name, percent, member=None):
    mark = len(cluster.wrong)
    cluster.lose(percent, member)
    time.sleep(lengths.loss)
    cluster.lose_nothing()
    heal(cluster, name, time.monotonic_ns())
    wrong_since(cluster, mark, name)


def heal(cluster, name, begun):
    """Adds the time from `begun` until all members see each other again."""
    time.sleep(2)  # some verdicts may still be on their way
    healed = cluster.wait(LONGEST_SECONDS, cluster.all_see_all)
    cluster.sample(f"{name}_heal", None if healed is None else max(0, healed - begun) / 1e6)


def stops(cluster, lengths):
    for seconds in lengths.stops:
        stop(cluster, seconds, 1)
    stop(cluster, 3, lengths.flaps)


def stop(cluster, seconds, times):
    mark, member = len(cluster.wrong), cluster.pick()
    for _ in range(times):
        os.kill(member.pid, signal.SIGSTOP)
        time.sleep(seconds)
        os.kill(member.pid, signal.SIGCONT)
        woken = time.monotonic_ns()
        time.sleep(seconds if times > 1 else 2)
    heal(cluster, "stop", woken)
    wrong_since(cluster, mark, "stop", about=[member])
    wrong_since(cluster, mark, "woken", by=[member])


def starve(clusters, lengths):
    """A fifth of each cluster shares one processor with busy processes that
    have a much higher priority."""
    marks = [len(cluster.wrong) for cluster in clusters]
    chosen = [random.sample(cluster.living()[1:], cluster.size // 5) for cluster in clusters]
    slow = [member for members in chosen for member in members]
    pin(slow, {0})
    burners = [subprocess.Popen(["taskset", "--cpu-list", "0", "nice", "-n", "-15", "sh", "-c",
                                 "while :; do :; done"]) for _ in range(BURNERS)]
    time.sleep(lengths.starve)
    for burner in burners:
        burner.kill()
        burner.wait()
    pin(slow, set(range(os.cpu_count())))
    fed = time.monotonic_ns()
    for cluster, mark, starved in zip(clusters, marks, chosen):
        heal(cluster, "starved", fed)
        wrong_since(cluster, mark, "starved")
        wrong_since(cluster, mark, "by_starved", by=starved)
        wrong_since(cluster, mark, "on_fed", about=[m for m in cluster.living() if m not in starved])


def pin(members, processors):
    for member in members:
        for thread in os.listdir(f"/proc/{member.pid}/task"):
            os.sched_setaffinity(int(thread), processors)


FEW = (50,)
PHASES = (
    Phase("boot", "G9", boot, alone=True),
    Phase("idle", "G10 G11 G12", idle),
    Phase("broadcasts", "G1 G2", broadcasts, alone=True),
    Phase("broadcasts at 5 % loss", "G2", lossy_broadcasts, short_sizes=FEW),
    Phase("hosts fall silent", "G4 G5 G8", black_holes),
    Phase("a second one of three", "G6", second_deaths, sizes=(3,)),
    Phase("processes are killed", "G3 G8", kills, short_sizes=FEW),
    Phase("30 % loss at one member", "G13", loss_at_one, short_sizes=FEW),
    Phase("10 % loss everywhere", "G13", loss_everywhere, short_sizes=FEW),
    Phase("processes are stopped", "G14", stops, short_sizes=FEW),
    Phase("no processor time", "G15", starve, sizes=(50,)),
    Phase("a fifth falls silent", "G7", mass_death, sizes=(10, 50, 100, 200)),
)
