// SPDX-License-Identifier: Apache-2.0
// sf cp copies files and folders to and from an instance.
#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "node/base/file.h"
#include "node/base/text.h"
#include "node/cli/files/copy_to_guest.h"
#include "node/cli/files/transfer.h"
#include "node/cli/output/exit_status.h"
#include "node/cli/scripts/scripts.h"
#include "node/types/endpoints/instances.h"

namespace sf::cli {
namespace {

namespace fs = std::filesystem;

/// A location on the command line is PATH or [USER@][NAMESPACE/]INSTANCE:PATH.
struct Location {
  std::optional<std::string> guest;
  std::string path;
};

/// Splits `word` at its first colon.
Location InGuest(const std::string& word) {
  const std::size_t colon = word.find(':');
  std::string path = word.substr(colon + 1);
  // Relative paths begin in the user's home, so the tilde is not needed.
  if (path == "~" || path.starts_with("~/")) path.replace(0, 1, ".");
  return {word.substr(0, colon), path.empty() ? "." : path};
}

/// A word with a slash before its first colon is a local path, as for scp.
bool NamesInstance(const std::string& word) {
  const std::size_t colon = word.find(':');
  return colon != 0 && colon != std::string::npos && word.find('/') > colon;
}

/// Whether `word` is NAMESPACE/INSTANCE:PATH, and not a file here.
bool NamesInstanceOfNamespace(const std::string& word) {
  const std::size_t slash = word.find('/');
  return slash != 0 && slash < word.find(':') && !word.starts_with('.') &&
         NamesInstance(word.substr(slash + 1)) && !Exists(word);
}

std::vector<Location> ToLocations(const std::vector<std::string>& words) {
  // Beside a plain instance, dir/a:b is a local file that may not exist yet.
  const auto is_in_guest =
      std::ranges::any_of(words, &NamesInstance) ? &NamesInstance : &NamesInstanceOfNamespace;
  std::vector<Location> locations;
  locations.reserve(words.size());
  for (const std::string& word : words)
    locations.push_back(is_in_guest(word) ? InGuest(word) : Location{{}, word});
  return locations;
}

/// Returns the name that `path` gets in a folder, or "." if only its content is meant.
fs::path NameOf(fs::path path) {
  if (!path.has_filename()) path = path.parent_path();
  return path.filename().empty() || path.filename() == ".." ? "." : path.filename();
}

/// Spells `path` so that no program takes it for an option.
std::string AsOperand(const fs::path& path) {
  return (path.is_absolute() ? path : "." / path).string();
}

/// With `into_folder`, `destination` is a folder, and is made if it is missing.
Result<void> Upload(SshSession& ssh, const fs::path& source, const fs::path& destination,
                    bool into_folder) {
  if (!Exists(source)) return Fail(Code::kInvalid, "no such file or directory");
  return CopyToGuest(ssh, source, {AsOperand(destination), NameOf(source).string(), into_folder});
}

// A link in the path that the user has named is followed on both sides. Links below it are not.
Result<void> Download(SshSession& ssh, const fs::path& source, const fs::path& destination,
                      bool into_folder) {
  const fs::path name = NameOf(source);
  std::error_code error;
  if (into_folder) fs::create_directories(destination, error);
  into_folder = into_folder || fs::is_directory(destination, error);
  const fs::path before = fs::current_path(error);
  const fs::path folder = into_folder ? destination : ("." / destination).parent_path();
  fs::current_path(folder, error);
  if (error) return Fail(Code::kInvalid, "{}: {}", folder.string(), error.message());

  const fs::path parent = name == "."             ? source
                          : source.has_filename() ? source.parent_path()
                                                  : source.parent_path().parent_path();
  const std::string pack =
      Script("download.sh", {AsOperand(source), AsOperand(parent), AsOperand(name)});
  const Arrival arrival{name, into_folder ? name : destination.filename(), {.is_from_job = false}};
  const HeldInterruption held("deleting the partial copy");
  // A folder that is not writable may have entries that are.
  const bool is_merged = fs::is_directory(fs::symlink_status(arrival.destination, error));
  auto done = is_merged ? Result<void>() : CheckDestination(arrival.destination);
  if (done) done = Receive(ssh, pack, arrival);
  fs::current_path(before, error);
  return done;
}

/// Returns the instance that the locations name. It must be on one side only.
Result<std::string> GuestOf(const std::vector<Location>& sources, const Location& destination) {
  const std::optional<std::string>& from = sources.front().guest;
  const auto is_there = [&from](const Location& one) { return one.guest == from; };
  if (from.has_value() == destination.guest.has_value() || !std::ranges::all_of(sources, is_there))
    return Fail(Code::kInvalid,
                "either the source or the destination must be an instance, as in sf cp notes.txt "
                "web1:/tmp");
  if (!from && std::ranges::none_of(sources, &Exists, &Location::path))
    return Fail(Code::kInvalid, "{} does not exist", sources.front().path);
  return from.value_or(destination.guest.value_or(""));
}

/// Reports each source that fails, and goes on with the next one while the guest can be reached.
/// Returns the exit status of the first failure. The only error is a key that the guest refuses.
Result<int> CopyEach(SshSession& ssh, const std::vector<Location>& sources,
                     const Location& destination) {
  const bool into_folder = sources.size() > 1 || destination.path.ends_with('/');
  std::error_code ignored;
  std::map<fs::path, fs::path> copied_files;  // The keys are their names.
  const auto copy = [&](const fs::path& source) -> Result<void> {
    const fs::path name = NameOf(source);
    if (const auto earlier = copied_files.find(name); earlier != copied_files.end()) {
      if (earlier->second == source.lexically_normal()) return {};
      return Fail(Code::kConflict, "would overwrite the file just copied from {}",
                  earlier->second.string());
    }
    TRY(destination.guest ? Upload(ssh, source, destination.path, into_folder)
                          : Download(ssh, source, destination.path, into_folder));
    if (!fs::is_directory(destination.guest ? source : destination.path / name, ignored))
      copied_files[name] = source.lexically_normal();
    return {};
  };
  int status = 0;
  for (const Location& source : sources) {
    auto done = copy(source.path);
    if (done) continue;
    Error& error = done.error();
    if (error.code == Code::kUnauthorized) return std::unexpected(error);
    if (error.code == Code::kNotFound && source.path.find_first_of("*?") != std::string::npos)
      error.message += "; wildcards are not expanded in the guest; copy the directory instead";
    fmt::print(stderr, "sf: {}: {}\n", Printable(source.path), Printable(error.message));
    if (status == 0) status = ExitCodeOf(error.code);
    if (error.code == Code::kUnavailable || error.code == Code::kNotReady) break;
  }
  return status;
}

Result<Outcome> Copy(ApiClient& client, const Arguments& given, Style /*style*/) {
  std::vector<Location> sources = ToLocations(All(given, "paths"));
  if (std::ranges::contains(All(given, "paths"), "-"))
    return Fail(
        Code::kInvalid,
        "sf cp does not support '-'; use sf ssh web1 cat FILE, or ./- for a file of that name");
  if (sources.size() < 2) return Fail(Code::kInvalid, "specify a source and a destination");
  const Location destination = sources.back();
  sources.pop_back();
  const auto [user, name] = SplitUser(TRY(GuestOf(sources, destination)));

  const InstanceView instance = TRY(client.Call(endpoints::kGetInstance, {name}));
  Guest guest = TRY(ReachGuest(client, instance, AwaitedByLogin(client)));
  SshSession::Options options{.user = Has(given, "login") ? Text(given, "login") : user,
                              .identities = All(given, "identity")};
  if (options.identities.empty()) options.identities = LoginIdentitiesFor(guest);
  const auto ssh = TRY(SshSession::Open(client, guest, options));
  const auto status = CopyEach(*ssh, sources, destination);
  if (status) return Outcome{.text = {}, .status = *status};
  const Error& error = status.error();
  const std::string why = Has(given, "identity") ? "" : WhyNoKeyFits(guest);
  return Fail(error.code, "{}{}{}", error.message, why.empty() ? "" : ": ", why);
}

}  // namespace

Verb CopyCommand() {
  Verb verb =
      MakeVerb("cp", endpoints::kCreateTicket,
               "Copy files and directories to or from an instance, with ssh.", "cp site web1:/tmp",
               Nothing(),
               {{"paths",
                 "sources, and then the destination; INSTANCE:PATH or USER@INSTANCE:PATH is in the "
                 "guest. DIR/. copies only the contents of a directory",
                 {},
                 Type::kMany},
                {"-l,--login USER", "user to log in as (default: the instance's login user)"},
                {"-i,--identity FILE", "private key file (default: your matching key)"},
                {"-r,--recursive",
                 "has no effect: directories are always copied recursively",
                 {},
                 Type::kSwitch}});
  verb.run = &Copy;
  return verb;
}

}  // namespace sf::cli
