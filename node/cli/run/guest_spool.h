// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "node/cli/ssh/dialogue.h"
#include "node/cli/ssh/ssh_session.h"

namespace sf::cli {

/// Holds a command's streams in its guest, where no connection owns them.
///
/// Each stream passes a file, one numbered piece at a time. The next piece begins only when the
/// receiver has all of the last one. So the files stay small, and every request can be repeated
/// without harm. After a broken connection, each method logs in again and repeats its request.
/// node/cli/scripts/spool_server.sh describes the protocol.
///
/// kUnavailable: the command is lost, or cannot be reached any more.
class GuestSpool {
 public:
  /// Describes the present piece of an output.
  struct Piece {
    std::optional<std::uint64_t> number;  ///< It is unset between two pieces.
    std::size_t size = 0;
    bool may_grow = false;
    bool is_whole = false;   ///< A whole piece without bytes is the end of the output.
    bool is_padded = false;  ///< Its true size is lost, so zeros follow its bytes.
  };
  struct State {
    std::array<Piece, 2> outputs;
    std::optional<std::uint64_t> last_input;  ///< The command's pipe has taken this piece.
    std::optional<int> status;                ///< It is set before the outputs end.
    Result<void> health = {};                 ///< After an error, these pieces are the last ones.
  };

  struct Options {
    bool joins_outputs = false;  ///< Standard error is part of standard output.
    SshSession::Check check;     ///< An error ends a wait.
    SshSession::Check check_when_broken = {};
  };

  /// Returns null if the guest lacks what a spool needs. Errors are those of SshSession::Run().
  static Result<std::unique_ptr<GuestSpool>> Open(SshSession& ssh, Options options);
  GuestSpool(SshSession& ssh, Options options) : ssh_(ssh), options_(std::move(options)) {}

  /// Has sh run `script`, which reaches no file and no command line.
  Result<void> Start(std::string_view script);
  Result<State> Look();

  /// Returns a part of the piece of descriptor `output`. It is valid until the next request.
  Result<std::string_view> Read(int output, std::size_t begin, std::size_t end);
  /// Drops a whole piece, so that the next one begins.
  Result<void> Release(int output, std::uint64_t piece);

  /// Returns the largest size of a piece of input.
  std::size_t input_capacity() const { return input_capacity_; }
  /// Passes a piece of input, counted from 1, after the last one was taken. An empty one is the
  /// end.
  Result<void> Write(std::uint64_t piece, std::string_view bytes);

  /// OpenSSH waits for background processes that hold the outputs of a command that has ended, and
  /// Dropbear does not. So with Dropbear, this appends a mark to the outputs, and returns it.
  Result<std::string> CutOutputs();

  /// Only the first signal reaches the command.
  Result<void> Signal(int signal);
  /// Removes the spool and returns its session, if the connection is still there.
  std::unique_ptr<Dialogue> Close();

 private:
  Result<std::string_view> Ask(const std::string& request, std::string_view bytes = {});
  Result<bool> AskOnce(const std::string& request, std::string_view bytes = {});
  Result<void> Reconnect();

  SshSession& ssh_;
  const Options options_;
  std::string address_;
  std::size_t input_capacity_ = 64 << 10;
  bool may_grow_input_ = true;
  std::unique_ptr<Dialogue> dialogue_;
};

}  // namespace sf::cli
