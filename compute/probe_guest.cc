// SPDX-License-Identifier: Apache-2.0
#include "compute/probe_guest.h"

#include <fcntl.h>
#include <linux/kvm.h>
#include <sys/ioctl.h>
#include <sys/mman.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <new>

#include "node/base/file_descriptor.h"

namespace sf::compute {
namespace {

/// KVM has had only this version since Linux 2.6.22.
constexpr int kApiVersion = 12;

std::unexpected<Error> CallFailure(std::string_view what) {
  return Fail(Code::kUnavailable, "{}: {}", what, std::strerror(errno));
}

Result<FileDescriptor> Opened(int fd, std::string_view what) {
  if (fd < 0) return CallFailure(what);
  return FileDescriptor(fd);
}

#if defined(__x86_64__)

constexpr std::size_t kPageSize = 4096;
constexpr std::uint64_t kGuestAddress = 0x1000;
constexpr std::uint32_t kExpectedExit = KVM_EXIT_HLT;
constexpr std::uint8_t kInterrupt = 0x20;
// These two select segments.
constexpr std::uint16_t kCode = 8;
constexpr std::uint16_t kData = 16;

/// This is the guest's only page. The guest raises an interrupt, returns from it, and halts: a KVM
/// inside another virtual machine may run simple code, and fail at this in the boot loader of each
/// guest.
struct GuestPage {
  std::array<std::uint8_t, 16> code = {0xcd, kInterrupt, 0xf4};  // These are int and hlt.
  std::array<std::uint8_t, 16> handler = {0xcf};                 // This is iret.
  std::array<std::uint64_t, 4> segments = {0, 0x00cf9b000000ffff, 0x00cf93000000ffff};
  std::array<std::uint64_t, kInterrupt + 1> gates = {};
  std::array<std::uint8_t, 256> stack = {};

  GuestPage() {
    constexpr std::uint64_t kInterruptGate = 0x8e00;
    gates[kInterrupt] =
        AddressOf(&GuestPage::handler) | std::uint64_t{kCode} << 16 | kInterruptGate << 32;
  }
  template <class Member>
  std::uint64_t AddressOf(Member part) const {
    const auto* const begin = reinterpret_cast<const char*>(this);
    const auto* const there = reinterpret_cast<const char*>(&(this->*part));
    return kGuestAddress + static_cast<std::uint64_t>(there - begin);
  }
};

int VmType(int /*kvm*/) { return 0; }

/// Sets `vcpu` to start with the code of `page`, in 32-bit mode without paging.
Result<void> PrepareCpu(int /*vm*/, int vcpu, const GuestPage& page) {
  kvm_sregs special{};
  if (ioctl(vcpu, KVM_GET_SREGS, &special) < 0) return CallFailure("KVM_GET_SREGS");
  special.cr0 |= 1;
  special.gdt.base = page.AddressOf(&GuestPage::segments);
  special.gdt.limit = sizeof page.segments - 1;
  special.idt.base = page.AddressOf(&GuestPage::gates);
  special.idt.limit = sizeof page.gates - 1;
  kvm_segment all{};
  all.limit = 0xffffffff;
  all.present = all.db = all.s = all.g = 1;
  special.cs = special.ds = all;
  special.cs.selector = kCode;
  special.cs.type = 11;
  special.ds.selector = kData;
  special.ds.type = 3;
  special.es = special.fs = special.gs = special.ss = special.ds;
  if (ioctl(vcpu, KVM_SET_SREGS, &special) < 0) return CallFailure("KVM_SET_SREGS");
  kvm_regs registers{};
  registers.rip = page.AddressOf(&GuestPage::code);
  registers.rsp = page.AddressOf(&GuestPage::stack) + sizeof page.stack;
  registers.rflags = 2;  // This bit is always set.
  if (ioctl(vcpu, KVM_SET_REGS, &registers) < 0) return CallFailure("KVM_SET_REGS");
  return {};
}

#else

/// The pages of an arm64 kernel have 4, 16 or 64 KB.
constexpr std::size_t kPageSize = 64 << 10;
constexpr std::uint64_t kGuestAddress = kPageSize;
constexpr std::uint32_t kExpectedExit = KVM_EXIT_MMIO;

/// This is the guest's only page. The guest writes to address 0, where it has no memory.
struct GuestPage {
  /// These are "mov x0, #0" and "str wzr, [x0]".
  std::array<std::uint32_t, 2> code = {0xd2800000, 0xb900001f};
};

/// The type is the width of the guest's addresses. The default of 40 bits is more than some hosts
/// have, such as Apple's M1.
int VmType(int kvm) {
  constexpr int kUsualBits = 40;
  return std::clamp(ioctl(kvm, KVM_CHECK_EXTENSION, KVM_CAP_ARM_VM_IPA_SIZE), 0, kUsualBits);
}

/// Sets `vcpu` to start with the code of the page.
Result<void> PrepareCpu(int vm, int vcpu, const GuestPage& /*page*/) {
  kvm_vcpu_init model{};
  if (ioctl(vm, KVM_ARM_PREFERRED_TARGET, &model) < 0)
    return CallFailure("KVM_ARM_PREFERRED_TARGET");
  if (ioctl(vcpu, KVM_ARM_VCPU_INIT, &model) < 0) return CallFailure("KVM_ARM_VCPU_INIT");
  const kvm_one_reg counter{
      .id = KVM_REG_ARM64 | KVM_REG_SIZE_U64 | KVM_REG_ARM_CORE | KVM_REG_ARM_CORE_REG(regs.pc),
      .addr = reinterpret_cast<std::uint64_t>(&kGuestAddress)};
  if (ioctl(vcpu, KVM_SET_ONE_REG, &counter) < 0) return CallFailure("KVM_SET_ONE_REG");
  return {};
}

#endif

static_assert(sizeof(GuestPage) <= kPageSize);

Result<void> RunToExit(int kvm, int vcpu) {
  const int size = ioctl(kvm, KVM_GET_VCPU_MMAP_SIZE, 0);
  if (size < static_cast<int>(sizeof(kvm_run))) return CallFailure("KVM_GET_VCPU_MMAP_SIZE");
  void* const shared =
      mmap(nullptr, static_cast<std::size_t>(size), PROT_READ | PROT_WRITE, MAP_SHARED, vcpu, 0);
  if (shared == MAP_FAILED) return CallFailure("memory shared with KVM");
  if (ioctl(vcpu, KVM_RUN, 0) < 0) return CallFailure("KVM_RUN");
  const std::uint32_t reason = static_cast<const kvm_run*>(shared)->exit_reason;
  if (reason != kExpectedExit) {
    return Fail(
        Code::kUnavailable,
        "the test guest failed on instructions that every boot loader uses (exit reason {}). If "
        "this machine is itself virtual, nested virtualization does not work on its host",
        reason);
  }
  return {};
}

}  // namespace

Result<void> RunProbeGuest() {
  const FileDescriptor kvm = TRY(Opened(open("/dev/kvm", O_RDWR | O_CLOEXEC), "/dev/kvm"));
  if (ioctl(kvm.get(), KVM_GET_API_VERSION, 0) != kApiVersion) {
    return Fail(Code::kUnavailable, "KVM does not have API version {}", kApiVersion);
  }
  const FileDescriptor vm =
      TRY(Opened(ioctl(kvm.get(), KVM_CREATE_VM, VmType(kvm.get())), "KVM_CREATE_VM"));
  void* const page =
      mmap(nullptr, kPageSize, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (page == MAP_FAILED) return CallFailure("memory for a guest");
  const GuestPage& guest = *new (page) GuestPage();
  const kvm_userspace_memory_region region{.slot = 0,
                                           .flags = 0,
                                           .guest_phys_addr = kGuestAddress,
                                           .memory_size = kPageSize,
                                           .userspace_addr = reinterpret_cast<std::uint64_t>(page)};
  if (ioctl(vm.get(), KVM_SET_USER_MEMORY_REGION, &region) < 0) {
    return CallFailure("KVM_SET_USER_MEMORY_REGION");
  }
  const FileDescriptor vcpu = TRY(Opened(ioctl(vm.get(), KVM_CREATE_VCPU, 0), "KVM_CREATE_VCPU"));
  TRY(PrepareCpu(vm.get(), vcpu.get(), guest));
  return RunToExit(kvm.get(), vcpu.get());
}

}  // namespace sf::compute
