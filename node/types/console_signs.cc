// SPDX-License-Identifier: Apache-2.0
#include "node/types/console_signs.h"

#include <algorithm>
#include <array>
#include <cctype>

namespace sf {
namespace {

constexpr std::size_t kLongestLine = 4 << 10;
constexpr std::size_t kLongestKeyList = 16 << 10;
constexpr std::string_view kPrompt = " login: ";
constexpr std::string_view kPanic = "Kernel panic - not syncing";
constexpr std::string_view kCloudInitWarning = ".py[WARNING]: ";
/// Linux prints this only if it neither reboots nor starts a crash kernel.
constexpr std::string_view kHaltedByPanic = "---[ end Kernel panic";
constexpr std::array<std::string_view, 3> kLastWords = {
    "reboot: Restarting system", "reboot: Power down", "reboot: machine restart"};

bool Mentions(std::string_view line, std::string_view words) { return line.contains(words); }

bool HasWords(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return std::isalnum(c) != 0; });
}

/// Whether `line`, which may be incomplete, begins with a time like [   12.3].
bool MayBeKernelMessage(std::string_view line) {
  const std::size_t end = line.find_first_not_of(" .0123456789", 1);
  return line.starts_with('[') && (end == std::string_view::npos || line[end] == ']');
}

/// Returns the position behind the line with the last words of the newest kernel that has ended.
std::size_t EndOfLastReboot(std::string_view log) {
  std::size_t last = 0;
  for (const std::string_view words : kLastWords) {
    const std::size_t end = log.find('\n', log.rfind(words));
    if (end != std::string_view::npos) last = std::max(last, end + 1);
  }
  return last;
}

/// Returns the user that `line` names, or an empty text.
std::string_view UserIn(std::string_view line) {
  const bool is_cloud_init = Mentions(line, "Authorized keys from ") ||
                             Mentions(line, "no authorized SSH keys fingerprints");
  const std::string_view before = is_cloud_init ? "for user " : "login as '";
  if (!Mentions(line, before)) return {};
  line.remove_prefix(line.find(before) + before.size());
  std::string_view user = line.substr(0, line.find_first_of("+' \r"));
  if (user.ends_with('.')) user.remove_suffix(1);
  return IsLoginUser(user) ? user : std::string_view();
}

}  // namespace

void ConsoleSigns::Read(std::string_view text) {
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    line_ += text.substr(0, std::min(end, kLongestLine - line_.size()));
    has_prompt_ = has_prompt_ || Mentions(line_, kPrompt);
    if (HasWords(line_)) {
      ends_with_reboot_ = false;
      // A halted kernel still handles interrupts, and may log them.
      if (!MayBeKernelMessage(line_)) ends_with_panic_ = false;
    }
    if (end == text.size()) return;
    ReadKernelLine(line_);
    ReadLine(line_);
    line_.clear();
    text.remove_prefix(end + 1);
  }
}

void ConsoleSigns::ReadKernelLine(std::string_view line) {
  if (Mentions(line, kHaltedByPanic)) ends_with_panic_ = true;
  const bool panics = Mentions(line, kPanic) && !Mentions(line, kHaltedByPanic);
  const bool reboots =
      std::ranges::any_of(kLastWords, [line](auto words) { return Mentions(line, words); });
  if (!panics && !reboots) return;
  if (boot() == BootState::kComplete) ForgetPanics();
  if (panics) ++panics_;
  ends_with_reboot_ = reboots;
  ++reboots_;
  error_.clear();
  has_cloud_init_ = has_finished_ = has_keys_ = has_user_ = has_prompt_ = false;
}

void ConsoleSigns::ReadLine(std::string_view line) {
  if (error_.empty() && has_cloud_init_ && Mentions(line, kCloudInitWarning))
    error_ =
        FindCloudInitFailure(line.substr(line.find(kCloudInitWarning) + kCloudInitWarning.size()));
  if (Mentions(line, "Cloud-init v. ")) {
    if (Mentions(line, "running 'init-local'")) has_keys_ = has_user_ = has_finished_ = false;
    has_cloud_init_ = true;
    has_finished_ = has_finished_ || Mentions(line, " finished at ");
  } else if (Mentions(line, "OSError: [Errno 28]") && !has_finished_ && !has_keys_) {
    has_cloud_init_ = false;  // It has died of a full disk, unless it reports again.
  } else if (Mentions(line, "-----BEGIN SSH HOST KEY KEYS-----")) {
    is_in_keys_ = true;
    key_lines_.clear();
  } else if (is_in_keys_ && Mentions(line, "-----END SSH HOST KEY KEYS-----")) {
    is_in_keys_ = false;
    has_keys_ = true;
    host_keys_ = FindHostKeys(key_lines_);
  } else if (is_in_keys_ && key_lines_.size() < kLongestKeyList) {
    key_lines_.append(line).append("\n");
  } else if (const std::string_view user = UserIn(line); !user.empty()) {
    has_user_ = true;
    user_ = user;
  }
}

// cloud-init prints the host keys as its last act, and a login prompt may come before that. cirros
// prints them first, and names its user at the prompt.
BootState ConsoleSigns::boot() const {
  if (has_cloud_init_)
    return has_finished_ || has_keys_ ? BootState::kComplete : BootState::kConfiguring;
  if (has_prompt_ || (has_keys_ && has_user_)) return BootState::kComplete;
  return has_keys_ ? BootState::kConfiguring : BootState::kUnknown;
}

std::string_view FindCloudInitFailure(std::string_view warnings) {
  constexpr std::array<std::string_view, 6> kFailures = {
      "Failed loading yaml blob",       "Ignoring jinja template", "Unhandled non-multipart",
      "Unhandled unknown content-type", "Failed to run module",    "Running module "};
  while (!warnings.empty()) {
    const std::string_view line = warnings.substr(0, warnings.find('\n'));
    if (std::ranges::any_of(kFailures, [line](auto words) { return line.starts_with(words); }))
      return line;
    warnings.remove_prefix(std::min(line.size() + 1, warnings.size()));
  }
  return {};
}

std::string MarkPresentBoot(std::string log, std::size_t bytes_since_start) {
  const std::size_t start = log.size() - std::min(bytes_since_start, log.size());
  const std::size_t begin = std::max(start, EndOfLastReboot(log));
  if (begin == 0) return log;
  const std::string present = log.substr(begin);
  log.resize(begin);
  if (!log.ends_with('\n')) log += '\n';
  return HasWords(present) ? log.append(kBootMark).append(present) : log.append(kSilentBootMark);
}

}  // namespace sf
