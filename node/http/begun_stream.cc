// SPDX-License-Identifier: Apache-2.0
#include "node/http/begun_stream.h"

#include <utility>

namespace sf::http {

BegunStream::BegunStream(BodyStream stream)
    : thread_([this, body = std::move(stream)] { Run(body); }) {}

BegunStream::~BegunStream() {
  (void)SendTo([](std::string_view) -> Result<void> {
    return Fail(Code::kUnavailable, "the response was not sent");
  });
}

Result<void> BegunStream::AwaitFirstPiece() { return first_piece_seen_.get(); }

Result<void> BegunStream::SendTo(ByteSink sink) {
  if (!thread_.joinable()) return Fail(Code::kInternal, "the body was already sent");
  sink_.set_value(std::move(sink));
  thread_.join();
  return outcome_;
}

void BegunStream::Run(const BodyStream& stream) {
  ByteSink sink;
  outcome_ = stream.write([&](std::string_view piece) {
    if (!sink) {
      first_piece_.set_value({});
      sink = sink_given_.get();
    }
    return sink(piece);
  });
  if (!sink) first_piece_.set_value(outcome_);
}

}  // namespace sf::http
