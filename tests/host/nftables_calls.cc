// SPDX-License-Identifier: Apache-2.0
#include "tests/host/nftables_calls.h"

struct nft_ctx;

namespace sf::test {
namespace {

thread_local int nftables_calls = 0;

}  // namespace

// The linker's option --wrap gives these symbols their meaning.
int RunInLibrary(nft_ctx* context, const char* commands) asm("__real_nft_run_cmd_from_buffer");
int CountAndRun(nft_ctx* context, const char* commands) asm("__wrap_nft_run_cmd_from_buffer");

int CountAndRun(nft_ctx* context, const char* commands) {
  ++nftables_calls;
  return RunInLibrary(context, commands);
}

int NftablesCalls() { return nftables_calls; }

}  // namespace sf::test
