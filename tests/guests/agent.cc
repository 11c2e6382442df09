// SPDX-License-Identifier: Apache-2.0
// An agent for test guests: the other side of reconcile/agents/agents, written independently from
// the description of the protocol. `agent DEVICE` serves a virtio-serial port until it is killed,
// and `agent` the socket on its standard input. The system counts as booted when /run/booted
// exists.
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <list>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

using nlohmann::json;

namespace {

constexpr char kMarker[] = "*SFv001*";
constexpr std::size_t kMarkerBytes = sizeof(kMarker) - 1;
constexpr std::size_t kHeadBytes = kMarkerBytes + 10;
constexpr std::size_t kMaxPacketBytes = 8 << 20;
constexpr std::size_t kChunkBytes = 3 * 1024;
constexpr char kDigits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

int device = -1;

std::string Encode(const std::string& bytes) {
  std::string text;
  for (std::size_t i = 0; i < bytes.size(); i += 3) {
    unsigned group = 0;
    for (std::size_t j = i; j < i + 3; ++j) {
      group = group << 8 | (j < bytes.size() ? static_cast<unsigned char>(bytes[j]) : 0U);
    }
    for (int shift = 18; shift >= 0; shift -= 6) text += kDigits[group >> shift & 63];
    if (bytes.size() - i < 3) text.replace(text.size() - (3 - (bytes.size() - i)), 2, "==");
  }
  return text.substr(0, (bytes.size() + 2) / 3 * 4);
}

std::string Decode(const std::string& text) {
  if (text.size() % 4 != 0) throw std::runtime_error("wrong padding");
  std::string bytes;
  unsigned group = 0;
  int bits = 0;
  for (const char c : text) {
    if (c == '=') break;
    group = group << 6 | static_cast<unsigned>(std::string(kDigits).find(c));
    bits += 6;
    if (bits >= 8) bytes += static_cast<char>(group >> (bits -= 8) & 255);
  }
  return bytes;
}

std::string Read(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

void Send(const json& packet) {
  const std::string body = packet.dump(-1, ' ', false, json::error_handler_t::replace);
  char head[2 * kHeadBytes];  // Room for any size.
  std::snprintf(head, sizeof(head), "%s[%08zu]", kMarker, body.size());
  const std::string bytes = head + body;
  for (std::size_t sent = 0; sent < bytes.size();) {
    const ssize_t count = write(device, bytes.data() + sent, bytes.size() - sent);
    if (count > 0) sent += static_cast<std::size_t>(count);
    if (count <= 0) usleep(100'000);  // Nobody listens at the moment.
  }
}

double BootTime() {
  double up = 0;
  std::ifstream("/proc/uptime") >> up;
  return static_cast<double>(time(nullptr)) - up;
}

/// Programs such as timeout(1) make their own process groups.
void KillSession(pid_t leader) {
  kill(leader, SIGKILL);
  for (const auto& entry : std::filesystem::directory_iterator("/proc")) {
    const pid_t process = std::atoi(entry.path().filename().c_str());
    if (process > 0 && getsid(process) == leader) kill(process, SIGKILL);
  }
}

/// The command of a `run` or an `execute`. The main loop tends it, so that it blocks no other.
class Command {
 public:
  Command(const json& packet, json answer)
      : answer_(std::move(answer)),
        is_plain_(packet.at("command") == "execute"),
        deadline_(Clock::now() + std::chrono::duration<double>(packet.value("timeout", 0.0))) {
    const std::string line = packet.at("command-line");
    const std::string input = Decode(packet.value("stdin", ""));
    int ends[3][2];
    for (auto& pipe : ends) {
      if (pipe2(pipe, O_CLOEXEC) != 0) throw std::runtime_error("no pipe");
    }
    if (write(ends[0][1], input.data(), input.size()) < 0) throw std::runtime_error("no input");
    shell_ = fork();
    if (shell_ == 0) {
      setsid();
      if (chdir("/") != 0) _exit(127);
      for (int stream = 0; stream < 3; ++stream) dup2(ends[stream][stream == 0 ? 0 : 1], stream);
      execl("/bin/sh", "sh", "-c", line.c_str(), nullptr);
      _exit(127);
    }
    for (const int end : {ends[0][0], ends[0][1], ends[1][1], ends[2][1]}) close(end);
    const std::size_t room = packet.value("max-output", kMaxPacketBytes) + 1;  // This shows a cut.
    streams_ = {{ends[1][0], {"stdout", room}}, {ends[2][0], {"stderr", room}}};
    if (is_plain_) last_.update({{"stdout", ""}, {"stderr", ""}});
  }

  bool Is(const json& packet) const { return packet.at("unique") == answer_.at("unique"); }

  void Kill() {
    if (status_ || is_plain_) return;
    KillSession(shell_);
    last_["killed"] = true;
  }

  void AddPipes(std::vector<pollfd>& watched) const {
    for (const auto& [pipe, stream] : streams_) watched.push_back({pipe, POLLIN, 0});
  }

  /// Returns false once it has answered, and its pipes have ended. A daemon may keep them open.
  bool Tend() {
    using namespace std::chrono_literals;
    if (Clock::now() >= deadline_) Kill();
    if (int status = 0; !status_ && waitpid(shell_, &status, WNOHANG) > 0) {
      status_ = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
      ended_ = heard_ = Clock::now();
    }
    for (auto entry = streams_.begin(); entry != streams_.end();) {
      entry = Pass(entry->first, entry->second) ? std::next(entry) : streams_.erase(entry);
    }
    const bool is_late = Clock::now() > ended_ + 5s;
    if (status_ && !has_answered_ && (streams_.empty() || Clock::now() > heard_ + 1s || is_late)) {
      last_.update({{"return-code", *status_}, {"output-open", !streams_.empty()}, {"done", true}});
      if (is_plain_) last_["result"] = status_ == 0;
      last_.update(answer_);
      Send(last_);
      has_answered_ = true;
    }
    return !has_answered_ || !streams_.empty();
  }

  bool has_answered() const { return has_answered_; }

 private:
  using Clock = std::chrono::steady_clock;
  struct Stream {
    std::string name;
    std::size_t room;
  };

  /// Returns false at the end of the pipe.
  bool Pass(int pipe, Stream& stream) {
    if (pollfd one{pipe, POLLIN, 0}; poll(&one, 1, 0) <= 0) return true;
    std::string bytes(1 << 16, '\0');
    const ssize_t count = read(pipe, bytes.data(), bytes.size());
    if (count <= 0) {
      close(pipe);
      return false;
    }
    heard_ = Clock::now();
    bytes.resize(std::min(static_cast<std::size_t>(count), stream.room));
    stream.room -= bytes.size();
    if (bytes.empty() || has_answered_) return true;
    if (is_plain_) {
      last_[stream.name].get_ref<std::string&>() += bytes;
      return true;
    }
    json packet = answer_;
    packet[stream.name] = Encode(bytes);
    Send(packet);
    return true;
  }

  const json answer_;
  const bool is_plain_;  ///< It is never killed, and its output is text.
  const std::chrono::time_point<Clock, std::chrono::duration<double>> deadline_;
  pid_t shell_ = 0;
  std::map<int, Stream> streams_;  // by the descriptor of the pipe
  json last_ = {{"killed", false}};
  std::optional<int> status_;
  Clock::time_point ended_, heard_;
  bool has_answered_ = false;
};

std::list<Command> commands;

/// A file that is being received. It replaces its target only when it is complete.
class Upload {
 public:
  explicit Upload(const std::string& path)
      : target_(std::filesystem::weakly_canonical(path)),
        part_(target_.parent_path() / ".sf-upload"),
        file_(part_, std::ios::binary) {
    if (!file_) throw std::runtime_error("cannot write " + path + ": " + std::strerror(errno));
    struct stat old = {};
    const bool replaces = stat(target_.c_str(), &old) == 0;
    if ((replaces && chown(part_.c_str(), old.st_uid, old.st_gid) != 0) ||
        chmod(part_.c_str(), replaces ? old.st_mode & 07777 : 0600) != 0)
      throw std::runtime_error("cannot change " + path);
  }
  ~Upload() { unlink(part_.c_str()); }

  void Add(const std::string& bytes) { file_ << bytes; }
  bool Finish() {
    file_.close();
    return file_.good() && rename(part_.c_str(), target_.c_str()) == 0;
  }

 private:
  const std::filesystem::path target_;
  const std::filesystem::path part_;
  std::ofstream file_;
};

std::optional<Upload> upload;

void PutFile(const json& packet, json answer) {
  const std::string path = packet.at("path");
  if (packet.contains("stat_result")) {
    upload.emplace(path);
  } else if (upload && !packet.at("chunk").is_null()) {
    upload->Add(Decode(packet.at("chunk")));
  } else if (upload) {
    answer["result"] = upload->Finish();
    if (answer["result"] == false)
      answer["message"] = "cannot write all of " + path + "; is the disk full?";
    upload.reset();
    Send(answer);
  }
}

void GetFile(const json& packet, json answer) {
  const std::string path = packet.at("path");
  struct stat status;
  answer["path"] = path;
  answer["result"] = stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode);
  if (answer["result"] == false) {
    answer["message"] = "path is not a file";
    return Send(answer);
  }
  json head = answer;
  head["stat_result"] = {{"mode", status.st_mode}, {"size", status.st_size}};
  Send(head);
  std::ifstream file(path, std::ios::binary);
  std::string bytes(kChunkBytes, '\0');
  answer["encoding"] = "base64";
  answer["offset"] = 0;
  while (file.read(bytes.data(), kChunkBytes) || file.gcount() > 0) {
    const auto count = static_cast<std::size_t>(file.gcount());
    answer["chunk"] = Encode(bytes.substr(0, count));
    Send(answer);
    answer["offset"] = answer["offset"].get<std::size_t>() + count;
  }
  answer["chunk"] = nullptr;
  Send(answer);
}

void Chmod(const json& packet, const json& answer) {
  const std::string path = packet.at("path");
  const json& mode = packet.at("mode");
  if (mode.is_number()) {
    if (chmod(path.c_str(), mode.get<mode_t>() & 07777) != 0)
      throw std::runtime_error("cannot change " + path);
  } else if (std::system(("chmod " + mode.get<std::string>() + " '" + path + "'").c_str()) != 0) {
    throw std::runtime_error("no such mode");
  }
  Send(answer);
}

void Obey(const json& packet) {
  const std::string command = packet.at("command");
  json answer = {{"command", command + "-response"}, {"unique", packet.value("unique", "")}};
  if (packet.contains("path")) answer["path"] = packet["path"];
  if (command == "ping") {
    Send({{"command", "pong"}, {"unique", packet.at("unique")}});
  } else if (command == "is-system-running") {
    const bool booted = access("/run/booted", F_OK) == 0;
    answer["result"] = booted;
    answer["message"] = booted ? "running" : "starting";
    answer["system_boot_time"] = BootTime();
    Send(answer);
  } else if (command == "execute" || command == "run") {
    if (!packet.value("unique", "").starts_with("flush ")) upload.reset();
    commands.emplace_back(packet, answer);
  } else if (command == "kill") {
    for (Command& running : commands) {
      if (running.Is(packet)) running.Kill();
    }
  } else if (command == "put-file") {
    PutFile(packet, answer);
  } else if (command == "get-file") {
    GetFile(packet, answer);
  } else if (command == "chmod") {
    Chmod(packet, answer);
  } else if (command != "pong") {
    Send({{"command", "unknown-command"}, {"message", command + " is unknown"}});
  }
}

/// Executes the complete packets at the front of `buffer`, and removes them.
void Take(std::string& buffer) {
  for (;;) {
    const std::size_t at = buffer.find(kMarker);
    if (at == std::string::npos || buffer.size() < at + kHeadBytes) return;
    const std::size_t length =
        std::strtoul(buffer.substr(at + kMarkerBytes + 1, 8).c_str(), nullptr, 10);
    if (buffer.size() < at + kHeadBytes + length) return;
    const std::string body = buffer.substr(at + kHeadBytes, length);
    buffer.erase(0, at + kHeadBytes + length);
    try {
      if (json::accept(body)) Obey(json::parse(body));
    } catch (const std::exception& e) {
      upload.reset();
      Send({{"command", "command-error"}, {"message", e.what()}});
    }
  }
}

}  // namespace

int main(int argc, char** arguments) {
  device = argc > 1 ? open(arguments[1], O_RDWR) : STDIN_FILENO;
  if (device < 0) return 1;
  Send({{"command", "agent-start"},
        {"message", "version 0.3.16"},
        {"system_boot_time", BootTime()},
        {"unique", "start"}});
  std::string buffer;
  char piece[4096];
  for (;;) {
    commands.remove_if([](Command& command) { return !command.Tend(); });
    std::vector<pollfd> watched = {{device, POLLIN, 0}};
    int milliseconds = -1;
    for (const Command& command : commands) {
      command.AddPipes(watched);
      if (!command.has_answered()) milliseconds = 20;
    }
    if (poll(watched.data(), watched.size(), milliseconds) <= 0 || watched[0].revents == 0)
      continue;
    const ssize_t count = read(device, piece, sizeof(piece));
    if (count <= 0) {  // The node is not there at the moment.
      for (Command& command : commands) command.Kill();
      usleep(200'000);
    }
    if (count > 0) buffer.append(piece, static_cast<std::size_t>(count));
    Take(buffer);
  }
}
