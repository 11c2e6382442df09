#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Checks the project's rules that no compiler checks: allowed includes, maximum lengths, and
forbidden words. Prints each finding as FILE:LINE: the error and what to do. Exits with 1 if there
are findings.

The two tables below define the architecture. A change of a table is a change of the architecture.
"""

import json
import os
import pathlib
import re
import subprocess
import sys

from commands import check_commands

# Allowed includes of our own headers: beginning of a file's path -> allowed beginnings of its
# includes. The first line that matches a file counts. Tests and the top level (main, config,
# daemon) may include everything.
API = ("node/api/", "node/control/", "node/http/", "node/cluster/cluster_view.h", "node/model/", "node/store/",
       "node/health/", "node/protocols/", "node/types/", "node/base/")
INCLUDES = (
    ("gossip/transport", ("gossip/", "node/base/")),
    ("gossip/", ("gossip/", "node/base/id.h", "node/base/check.h")),
    ("templates/", ("templates/", "node/base/")),
    ("compute/", ("compute/", "node/base/", "templates/")),
    ("net/", ("net/", "node/base/", "node/process/", "node/protocols/", "templates/")),
    ("images/", ("images/", "node/base/", "node/process/", "node/protocols/", "templates/")),
    ("node/base/", ("node/base/",)),
    ("node/help/", ("node/help/", "templates/builtin_texts.h", "node/base/")),
    ("node/process/", ("node/process/", "node/base/")),
    ("node/protocols/", ("node/protocols/", "node/base/")),
    ("node/types/", ("node/types/", "node/base/")),
    ("node/model/machine.", ("node/model/", "compute/device_names.h", "compute/platform.h", "node/types/",
                             "node/base/")),
    ("node/model/", ("node/model/", "node/types/", "node/base/")),
    ("node/store/", ("node/store/", "node/model/", "node/types/", "node/base/")),
    ("node/http/", ("node/http/", "node/protocols/", "node/types/error.h", "node/base/")),
    # It asks the kernel which links lead to other hosts.
    ("node/options/host_facts.", ("node/options/", "net/link.h", "net/netlink.h", "node/base/")),
    ("node/options/late_network.", ("node/options/", "net/uplink.h", "node/base/")),
    ("node/options/", ("node/options/", "images/fetch_rules.h", "node/help/", "node/base/")),
    ("node/cluster/cluster_view", ("node/cluster/cluster_view", "node/model/", "gossip/member.h",
                                   "gossip/advert.h", "node/base/")),
    ("node/cluster/", ("node/cluster/", "node/options/", "node/store/", "node/model/", "gossip/",
                       "node/base/")),
    ("node/control/instances/scheduler", ("node/control/instances/scheduler.h", "node/control/instances/affinity.h", "node/cluster/cluster_view.h",
                                "node/model/", "node/types/", "gossip/member.h", "gossip/advert.h", "node/base/")),
    ("node/reconcile/plan.", ("node/reconcile/plan.h", "node/cluster/cluster_view.h", "node/model/",
                              "node/reconcile/instances/power_plan.h", "node/base/")),
    ("node/reconcile/instances/power_plan.", ("node/reconcile/instances/power_plan.h", "node/model/", "node/base/")),
    ("node/reconcile/images/copy_plan.", ("node/reconcile/images/copy_plan.h", "node/model/", "node/base/")),
    ("node/reconcile/", ("node/reconcile/", "node/cluster/cluster_view.h", "node/model/", "node/store/", "node/types/",
                         "compute/", "net/", "images/", "templates/", "node/protocols/tcp_port.h", "node/base/")),
    # Requests are checked before they become rows, by the pure functions of compute and images.
    ("node/control/", ("node/control/", "node/cluster/cluster_view.h", "node/model/", "node/store/", "node/types/",
                       "compute/device_names.h", "compute/domain_spec.h", "compute/platform.h", "images/user_data.h",
                       "images/cloud_config.h", "images/ssh_keys.h", "images/image_ref.h", "node/base/")),
    ("node/health/", ("node/health/", "node/cluster/cluster_view.h", "node/model/", "node/store/", "node/types/",
                      "node/base/")),
    ("node/notify/", ("node/notify/", "node/health/", "node/protocols/delivery.h", "node/base/")),
    ("node/api/api.h", (*API, "compute/usage_history.h", "images/")),
    ("node/api/forwarding/local.", (*API, "compute/", "images/")),
    ("node/api/routes/blobs.", (*API, "images/")),
    ("node/api/routes/uploads.", (*API, "images/")),
    ("node/api/routes/joins.", (*API, "node/options/sql_url.h")),
    ("node/api/routes/usage.", (*API, "compute/usage_history.h")),
    ("node/api/routes/dashboard.", (*API, "templates/")),
    ("node/api/", API),
    ("node/client/", ("node/client/", "node/protocols/", "node/types/", "node/base/")),
    ("node/cli/scripts/", ("node/cli/scripts/", "templates/builtin_texts.h", "node/base/")),
    ("node/cli/", ("node/cli/", "node/client/", "node/help/", "node/protocols/", "node/types/", "node/base/")),
)

# Each library is used in one place: beginning of an include -> files that may have it.
EVERYWHERE = ("compute/", "images/", "net/", "node/", "templates/", "gossip/transport")
DOORS = {
    "CLI/": ("node/options/command_line.", "node/cli/command_line.cc", "node/help/help.cc"),
    "CommonCrypto/": ("node/protocols/web_socket.cc",),
    "archive": ("images/archive.", "net/services_image.", "node/cli/files/pack.cc", "node/cli/files/unpack."),
    "yaml.h": ("images/cloud_config.cc", "node/cli/lab/yaml_reader.", "node/cli/lab/yaml_writer."),
    "cppconn/": ("node/store/sql/connection.",),
    "curl/": ("node/protocols/curl_handle.",),
    "fmt/": EVERYWHERE,
    "httplib.h": ("node/http/local_server.cc",),
    "kainjow/": ("templates/render.",),
    "libvirt/": ("compute/libvirt_link.h",),
    "libxml/": ("compute/xml_document.cc",),
    "msgpack": ("gossip/codec.", "gossip/advert_codec."),
    "mysql": ("node/store/sql/connection.",),
    "netlink/": ("net/netlink",),
    "nftables/": ("net/nftables.",),
    "nlohmann/": EVERYWHERE,
    "openssl/": ("images/digest.", "node/http/authority.", "node/http/openssl_handle.", "node/http/tls.",
                 "node/store/schema_lock."),
    "prometheus/": ("node/base/metrics.",),
    "sha1.h": ("node/protocols/web_socket.cc",),
    "sodium.h": EVERYWHERE + ("gossip/seal.",),
    "spdlog/": ("node/base/log.",),
    "systemd/": ("node/daemon/daemon.",),
    "utf8proc.h": ("node/base/text_encoding.cc",),
    "uv.h": ("node/base/event_loop.", "gossip/transport"),
    "zlib.h": ("node/http/gzip.cc",),
}
# Tests may include any library except Catch2, which has two versions.
CATCH = ("tests/catch.h", "tests/unit_main.cc")
KERNEL_AND_LIBC = ("arpa/", "linux/", "net/", "netinet/", "sys/")

HAND_WRITTEN = (".h", ".cc", ".py", ".sh", ".sql", ".js", ".css", ".html", "CMakeLists.txt")
HINT_FILE_LINES = 500
MAX_FUNCTION_LINES = 60

# Code that gets times and random numbers as arguments, so that it can be simulated.
PURE = re.compile(r"gossip/(?!transport)|node/control/instances/(scheduler|affinity)|node/reconcile/(images/copy_)?plan\."
                  r"|node/reconcile/instances/power_plan|node/health/judge_|node/notify/(ledger|message)")
IMPURE = re.compile(
    r"::now\(|<(thread|mutex|iostream|fstream|random|unordered_map|unordered_set|sys/socket\.h)>"
    r"|std::(j?thread|mutex|cout|cerr|random_device|unordered_\w+)|\b(rand|socket|time|sleep)\("
    r"|\blog::|\"node/base/log\.h\"")

# JavaScript that turns a string into markup or code. Pages show text of other users.
MARKUP = re.compile(r"\b(innerHTML|outerHTML|srcdoc|insertAdjacentHTML|createContextualFragment)\b"
                    r"|\bdocument\.write|\beval\(|\bnew Function\b|\bDOMParser\b")
MAX_SCRIPT_COLUMNS = 140

EMPTY_NAME = re.compile(r"(Manager|Helper|Util)s?\b")
SHELL = re.compile(r"(?<![\w.>])(?:std::|::)?(system|popen)\s*\(")
# If a TRY leaves a braced list, g++ never destroys the elements that were already made.
LEAKS = re.compile(r"\{[^{}]*,[^{}]*\bTRY\(|^\s+\.\w+ = .*\bTRY\(")
RESETS_ERROR = re.compile(r"\bLibvirtFailure\([^;{]*\bvir[A-Z]\w+\(")
# Paths that only exist on one developer's machine.
PRIVATE_PATH = re.compile(r"(?<![\w.$}])/(home|Users|wor[k]|root)/[\w.]")

# Daemons of release 0.1.0 must work after these steps of the schema: see node/store/schema.h.
FIRST_ADDING_STEP = 24

FOLDERS = ("node", "gossip", "compute", "net", "images", "templates", "tests", "vagrant")


def main():
    root = pathlib.Path(__file__).resolve().parents[2]
    files = tracked(root)
    pages = {path: (root / path).read_text() for path in files if path.endswith(".md")}
    found = [*check_folders(files), *(f for path in files for f in check_path(root, path)),
             *(f for path, text in pages.items() for f in check_names(path, text, files)),
             *check_commands({path: text for path, text in pages.items()
                              if re.fullmatch(r"(README|docs/.*)\.md", path)}, reader(root)),
             *check_anchors(pages), *check_contents(pages),
             *(f for path in files for f in check_mentions(path, text_of(root / path), pages))]
    found.sort()
    for path, line, message in found:
        print(f"{path}:{line}: {message}")
    for path in files:
        length = reader(root)(path).count("\n") if path.endswith((".cc", ".h", ".py")) else 0
        if length > HINT_FILE_LINES:
            print(f"hint: {path} has {length} lines: is there a second noun in it?")
    print(f"tidy: {len(files)} files, {len(found)} findings")
    sys.exit(1 if found else 0)


def library_users():
    """A source file for each library that only the daemon uses. tests/trixie compiles these, besides sf."""
    last = {doors[-1] for doors in DOORS.values() if doors != EVERYWHERE}
    of_sf = ("node/cli/", "node/help/", "node/protocols/", "node/base/text_encoding")
    return sorted(door.partition(".")[0] + ".cc" for door in last if not door.startswith(of_sf))


def tracked(root):
    """The files of the repository, including new ones that git does not ignore."""
    if not (root / ".git").exists():  # a source archive
        tops = [top for top in root.iterdir() if top.name != "build"]
        return sorted(str(path.relative_to(root)) for top in tops for path in (top, *top.rglob("*")) if path.is_file())
    command = ["git", "-c", "safe.directory=*", "ls-files", "-z"]
    command += ["--cached", "--others", "--exclude-standard"]
    listed = subprocess.run(command, cwd=root, check=True, capture_output=True, text=True)
    listed = listed.stdout.split("\0")
    return sorted({path for path in listed if path and (root / path).is_file()})


def reader(root):
    """Returns a function that reads a file. It returns an empty text if there is no such file."""
    return lambda path: (root / path).read_text() if (root / path).is_file() else ""


def text_of(path):
    return path.read_text(errors="replace")


def check_path(root, path):
    try:
        text = (root / path).read_text()
    except UnicodeDecodeError:
        return
    for line, message in check_file(path, text):
        yield path, line, message


def check_folders(files):
    for folder in FOLDERS:
        if f"{folder}/README.md" not in files:
            yield f"{folder}/README.md", 1, "missing: say what the folder is and what it may not need"


def check_names(path, text, files):
    """Checks that tests, paths of tests and linked files in a document exist."""
    stems = {pathlib.PurePath(each).stem for each in files}
    folders = {str(parent) for each in files for parent in pathlib.PurePath(each).parents}
    here = pathlib.PurePath(path).parent
    for number, line in enumerate(text.split("\n"), 1):
        for name in re.findall(r"`(test_\w+)`", line):
            if name not in stems:
                yield path, number, f"there is no test '{name}'"
        linked = [os.path.normpath(here / name) for name in re.findall(r"\]\(([\w./-]+)\)", line)]
        for name in re.findall(r"`(tests/[\w./-]+)`", line) + linked:
            if name.rstrip("/") not in folders and name not in files:
                yield path, number, f"there is no '{name}'"


def check_anchors(pages):
    """Checks that links to headings have a heading."""
    anchors = {path: {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
                      for heading in re.findall(r"(?m)^#+ (.*)$", text)} for path, text in pages.items()}
    for path, text in pages.items():
        for number, line in enumerate(text.split("\n"), 1):
            for page, anchor in re.findall(r"\]\(([\w./-]*)#([\w-]+)\)", line):
                target = os.path.normpath(pathlib.PurePath(path).parent / page) if page else path
                if anchor not in anchors.get(target, ()):
                    yield path, number, f"{target} has no heading '#{anchor}'"


def check_contents(pages):
    """Checks that the README lists each page of the manual."""
    for path in pages:
        if path.startswith("docs/") and not re.search(rf"(?m)^\| .*\]\({path}\)", pages["README.md"]):
            yield path, 1, "the index in README.md does not link to this page"


def check_mentions(path, text, pages):
    """Checks that pages of the manual exist if a message or a comment names them, also with a heading in quotes."""
    if path in pages or path == "tests/tidy/check_test.py":
        return
    for mention in re.finditer(r"""(?:\\?"([A-Z][^"\\\n]*)\\?" in )?(?<![\w/])(docs/[\w/-]+\.md)""", text):
        heading, page = mention.groups()
        number = text.count("\n", 0, mention.start()) + 1
        if page not in pages:
            yield path, number, f"there is no page '{page}'"
        elif heading and f"# {heading}\n" not in pages[page]:
            yield path, number, f"{page} has no heading '{heading}'"


def check_file(path, text):
    """Yields (line, message) for each violation of the rules in one file."""
    lines = text.split("\n")
    is_script = text.startswith("#!")
    if is_script or path.endswith(HAND_WRITTEN):
        if not any("SPDX-License-Identifier: Apache-2.0" in line for line in lines[:2]):
            yield 1, "no SPDX line: begin the file with SPDX-License-Identifier: Apache-2.0"
    for number, line in enumerate(lines, 1):
        if PRIVATE_PATH.search(line):
            yield number, "a path of one machine: nothing here may depend on where it was written"
        if path.endswith(".md") and "```" in line and not re.fullmatch(r"\s*```+\w*", line):
            yield number, "text beside a code fence: restore the line breaks of the block"
    if EMPTY_NAME.search(camel(pathlib.PurePath(path).stem)):
        yield 1, "Manager, Helper and Util name nothing: say what it is"
    if path.endswith((".h", ".cc")):
        yield from check_cpp(path, text)
    if (step := re.fullmatch(r"node/store/schema/(\d+)\.sql", path)) and int(step[1]) >= FIRST_ADDING_STEP:
        yield from check_step(text)
    if path.endswith(".json"):
        yield from check_json(text)
    if path.endswith((".js", ".html")):
        yield from check_page(lines)


def check_step(text):
    """Checks that a step of the schema only adds what an older daemon can ignore. One that says so may convert rows."""
    conversions = ("UPDATE ", "DELETE ", "REPLACE INTO ") if "\n-- Converts " in text else ()
    text = re.sub(r"--.*|'[^'\n]*'", "", text)
    text_of_step = " ".join(text.upper().split())
    for statement in re.finditer(r"\S[^;]*;?", text):
        number = text[:statement.start()].count("\n") + 1
        words = " ".join(statement[0].upper().split())
        if altered := re.match(r"ALTER TABLE \S+ (.*)", words):
            for change in re.split(", ?", re.sub(r"\([^()]*\)", "", altered[1])):
                default = re.fullmatch(r"ALTER COLUMN (\S+) SET DEFAULT \S+", change)
                if default and f"ADD COLUMN {default[1]} " in text_of_step:
                    continue  # Older daemons do not know this column.
                if not re.match(r"ADD COLUMN |ADD KEY |MODIFY \S+ MEDIUMTEXT ", change) or " UNIQUE" in change:
                    yield number, "older daemons use this table: only ADD COLUMN, ADD KEY and a longer text are allowed"
                elif "NOT NULL" in change and "DEFAULT" not in change:
                    yield number, "older daemons do not fill this column: give it a default"
        elif not words.startswith(("CREATE TABLE ", "INSERT INTO ", *conversions)):
            yield number, "a step must only add: use CREATE TABLE, ALTER TABLE or INSERT INTO"
        if words.count("REFERENCES") > len(re.findall("ON DELETE (CASCADE|SET NULL)", words)):
            yield number, "older daemons could not delete the row that this refers to: add ON DELETE CASCADE"


def check_page(lines):
    for number, line in enumerate(lines, 1):
        if made := MARKUP.search(line):
            yield number, f"'{made[0]}' makes markup or code of a string: make elements, by h()"
        if re.search(r"<script>|\son\w+=\"|\sstyle=\"", line):
            yield number, "inline code or style, which the page's policy forbids: put it in a file"
        if len(line) > MAX_SCRIPT_COLUMNS:
            yield number, f"a line of {len(line)} columns, more than {MAX_SCRIPT_COLUMNS}"


def check_json(text):
    twice = []

    def look(pairs):
        names = [name for name, _ in pairs]
        twice.extend(name for name in dict(pairs) if names.count(name) > 1)

    json.loads(text, object_pairs_hook=look)
    for name in twice:
        yield text[:text.rindex(json.dumps(name))].count("\n") + 1, f"'{name}' is there twice"


def camel(stem):
    return "".join(word.capitalize() for word in stem.split("_"))


def check_cpp(path, text):
    if path.endswith(".h") and "#pragma once" not in text:
        yield 1, "no #pragma once"
    code = blank_out(text)
    for number, line in enumerate(code.split("\n"), 1):
        named = re.search(r"\b(class|struct|enum|using|namespace)\s+(\w+)", line)
        if named and EMPTY_NAME.search(named[2]):
            yield number, "Manager, Helper and Util name nothing: say what it is"
        if SHELL.search(line) and not path.startswith("tests/"):
            yield number, "a shell: start the program itself, with an argument vector"
        if LEAKS.search(line):
            yield number, "a TRY inside a braced list leaks what is before it: give it a name first"
    for call in RESETS_ERROR.finditer(code):
        yield code[:call.start()].count("\n") + 1, "this call of libvirt resets the error: make it earlier"
    if not path.startswith("tests/"):
        yield from check_includes(path, text)
    elif "#include <catch2/" in text and path not in CATCH:
        yield text[:text.index("#include <catch2/")].count("\n") + 1, 'include "tests/catch.h" instead of Catch2'
    if PURE.match(path):
        for number, line in enumerate(blank_out(text, keep_strings=True).split("\n"), 1):
            impure = IMPURE.search(line)
            if impure:
                yield number, f"'{impure[0]}' in pure code: take time and chance as arguments"
    for number, length in functions(code):
        if length > MAX_FUNCTION_LINES:
            yield number, (f"a function of {length} lines, more than "
                           f"{MAX_FUNCTION_LINES}: look for the second noun")


def check_includes(path, text):
    ours = next((allowed for prefix, allowed in INCLUDES if path.startswith(prefix)), None)
    for number, line in enumerate(text.split("\n"), 1):
        include = re.match(r'#include (["<])([^">]+)[">]', line)
        if not include:
            continue
        name = include[2]
        if include[1] == '"':
            if ours is not None and not name.startswith(ours):
                yield number, f"may not include \"{name}\": see INCLUDES in tests/tidy/check.py"
            continue
        door = next((files for library, files in DOORS.items() if name.startswith(library)), None)
        if door is not None and not path.startswith(door):
            yield number, f"may not include <{name}>: its door is {', '.join(door)}"
        if door is None and "/" in name and not name.startswith(KERNEL_AND_LIBC):
            yield number, f"<{name}> is of a library without a door: see DOORS in tests/tidy/check.py"


def blank_out(text, keep_strings=False):
    """Removes comments, macros and the content of strings. The number of lines stays the same."""
    def blank(match):
        found = match[0]
        if keep_strings and not found.startswith(("/", "#define")):
            return found
        quote = '""' if found.startswith(('"', "R")) else "0" if found.startswith("'") else ""
        return quote + "\n" * found.count("\n")

    return re.sub(r'//[^\n]*|/\*.*?\*/|R"(\w*~*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"'
                  r"|(?<![0-9a-fA-F])'(?:\\.|[^'\\\n])+'|^#define (?:[^\n]*\\\n)*[^\n]*",
                  blank, text, flags=re.DOTALL | re.MULTILINE)


def functions(code):
    """Yields (first line, number of lines) of each function body that is not inside another one.

    It relies on the format of clang-format: the brace of a body follows a blank, and the brace of
    an initialiser does not.
    """
    head, line, body, depth, start = "", 1, None, 0, 1
    for i, c in enumerate(code):
        if c == "\n":
            line += 1
        if c == "{":
            depth += 1
            if body is None and code[i - 1] in " \n" and is_function(head):
                body = depth
        elif c == "}":
            if body == depth:
                yield start, line - start + 1
                body = None
            depth -= 1
        if body is not None or (c == "}" and code[i + 1:i + 2] in ("\n", "")):
            head = ""
        elif c == ";" or (c == "{" and code[i - 1] in " \n"):
            head = ""
        else:
            if not head.strip():
                start = line
            head += c


def is_function(head):
    head = head.strip()
    first = re.match(r"\w*", re.sub(r"^template\s*<[^{]*?>\s*(?=\w)", "", head))[0]
    return "(" in head and not head.endswith(("=", ",", "(", "return")) and first not in (
        "namespace", "class", "struct", "enum", "union", "extern")


if __name__ == "__main__":
    main()
