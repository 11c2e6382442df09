// SPDX-License-Identifier: Apache-2.0
// Copies disks of running domains, with libvirt's backup job.
#include "compute/hypervisor.h"
#include "compute/libvirt_link.h"
#include "compute/xml_document.h"
#include "node/base/number.h"

namespace sf::compute {
namespace {

/// libvirt's figures for a job.
class JobStatistics {
 public:
  static Result<JobStatistics> Read(virDomainPtr domain, const InstanceId& id, unsigned flags) {
    JobStatistics read;
    if (virDomainGetJobStats(domain, &read.type_, &read.values_, &read.count_, flags) < 0) {
      return LibvirtFailure("cannot query the copy job of instance {}", id);
    }
    return read;
  }
  JobStatistics(JobStatistics&& other) noexcept
      : type_(other.type_),
        values_(std::exchange(other.values_, nullptr)),
        count_(std::exchange(other.count_, 0)) {}
  JobStatistics& operator=(JobStatistics&&) = delete;
  ~JobStatistics() { virTypedParamsFree(values_, count_); }

  int type() const { return type_; }
  std::uint64_t Number(const char* name) const {
    unsigned long long number = 0;
    virTypedParamsGetULLong(values_, count_, name, &number);
    return number;
  }
  std::string Text(const char* name) const {
    const char* text = nullptr;
    virTypedParamsGetString(values_, count_, name, &text);
    return text == nullptr ? "" : text;
  }

 private:
  JobStatistics() = default;

  int type_ = VIR_DOMAIN_JOB_NONE;
  virTypedParameterPtr values_ = nullptr;
  int count_ = 0;
};

using CheckpointHandle = std::unique_ptr<virDomainCheckpoint, decltype(&virDomainCheckpointFree)>;

/// If libvirtd dies as it begins a backup, its successor restores the job, but not the backup. No
/// call ends that job. It blocks all backups and the next start, until the domain is undefined. So
/// this function marks the domain for Hypervisor::Start().
Result<JobStatistics> ReadCurrentJob(virDomainPtr domain, const InstanceId& id) {
  auto job = JobStatistics::Read(domain, id, /*flags=*/0);
  if (job || job.error().code != Code::kInternal) return job;
  const TextHandle backup(virDomainBackupGetXMLDesc(domain, /*flags=*/0));
  if (backup || virGetLastErrorCode() != VIR_ERR_NO_DOMAIN_BACKUP || virDomainIsActive(domain) != 1)
    return job;
  // A backup that has ended since the first query looks the same, but leaves no job.
  if (auto again = JobStatistics::Read(domain, id, /*flags=*/0)) return again;
  virDomainSetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, "<stale-job/>", "stale", kStaleJobUri,
                       VIR_DOMAIN_AFFECT_CONFIG);
  return Fail(Code::kInternal,
              "libvirt cannot copy the disks of instance {}, because libvirtd ended as a copy "
              "began; stop the instance and start it again, as a reboot is not enough",
              id);
}

/// Runs `work(domain)`. libvirt gives up after 30 s of waiting for the lock of the domain, when the
/// caller has long stopped waiting and expects the call to take effect. So `work` is repeated then.
template <class Work, class Answer = std::invoke_result_t<Work, virDomainPtr>>
Answer CallForCopy(Hypervisor& hypervisor, LibvirtLink& link, const InstanceId& id, Work work) {
  constexpr int kMaxAttempts = 4;
  Answer answer = link.CallOnDomain(id, [work = std::move(work)](virDomainPtr domain) -> Answer {
    for (int attempt = 1;; ++attempt) {
      Answer done = work(domain);
      if (done || done.error().code != Code::kTimeout || attempt == kMaxAttempts) return done;
    }
  });
  if (answer || answer.error().code != Code::kUnavailable) return answer;
  const auto state = hypervisor.State(id);
  // A lost call must not keep a copy under way, because that holds back a deletion.
  if (state && IsOff(*state)) return Fail(Code::kConflict, "instance {} is powered off", id);
  if (state) link.PauseQemuPolling();
  return answer;
}

}  // namespace

Result<void> Hypervisor::BeginCopy(const InstanceId& id, const std::string& xml,
                                   const std::string& checkpoint) {
  return CallForCopy(*this, *link_, id, [id, xml, checkpoint](virDomainPtr domain) -> Result<void> {
    TRY(ReadCurrentJob(domain, id));  // libvirt would wait for a stale job.
    // Discard the result of an earlier copy.
    TRY(JobStatistics::Read(domain, id, VIR_DOMAIN_JOB_STATS_COMPLETED));
    if (virDomainBackupBegin(domain, xml.c_str(), checkpoint.empty() ? nullptr : checkpoint.c_str(),
                             /*flags=*/0) < 0) {
      return LibvirtFailure("cannot start copying the disks of instance {}", id);
    }
    return {};
  });
}

Result<CopyProgress> Hypervisor::FollowCopy(const InstanceId& id) {
  return CallForCopy(*this, *link_, id, [id](virDomainPtr domain) -> Result<CopyProgress> {
    const JobStatistics now = TRY(ReadCurrentJob(domain, id));
    if (now.type() != VIR_DOMAIN_JOB_NONE) {
      return CopyProgress{.done = false,
                          .bytes = now.Number(VIR_DOMAIN_JOB_DISK_PROCESSED),
                          .total_bytes = now.Number(VIR_DOMAIN_JOB_DISK_TOTAL)};
    }
    const JobStatistics ended = TRY(JobStatistics::Read(
        domain, id, VIR_DOMAIN_JOB_STATS_COMPLETED | VIR_DOMAIN_JOB_STATS_KEEP_COMPLETED));
    if (ended.type() != VIR_DOMAIN_JOB_COMPLETED) {
      const std::string why = ended.Text(VIR_DOMAIN_JOB_ERRMSG);
      return Fail(Code::kInternal, "copying the disks of instance {} failed{}", id,
                  why.empty() ? "" : ": " + why);
    }
    const std::uint64_t bytes = ended.Number(VIR_DOMAIN_JOB_DISK_TOTAL);
    return CopyProgress{.done = true, .bytes = bytes, .total_bytes = bytes};
  });
}

Result<void> Hypervisor::AbortCopy(const InstanceId& id) {
  const auto aborted = CallForCopy(*this, *link_, id, [id](virDomainPtr domain) -> Result<void> {
    const JobStatistics now = TRY(ReadCurrentJob(domain, id));
    if (now.type() == VIR_DOMAIN_JOB_NONE || virDomainAbortJob(domain) == 0) return {};
    return LibvirtFailure("cannot stop copying the disks of instance {}", id);
  });
  // A domain that is off or gone is not copying.
  if (aborted || aborted.error().code == Code::kNotFound ||
      aborted.error().code == Code::kConflict) {
    return {};
  }
  return aborted;
}

Result<std::map<std::string, std::uint64_t>> Hypervisor::ChangedBytes(
    const InstanceId& id, const std::string& checkpoint) {
  using Sizes = std::map<std::string, std::uint64_t>;
  return CallForCopy(*this, *link_, id, [checkpoint](virDomainPtr domain) -> Result<Sizes> {
    const CheckpointHandle found(virDomainCheckpointLookupByName(domain, checkpoint.c_str(), 0),
                                 &virDomainCheckpointFree);
    if (!found) return LibvirtFailure("checkpoint {}", checkpoint);
    constexpr unsigned kFlags =
        VIR_DOMAIN_CHECKPOINT_XML_SIZE | VIR_DOMAIN_CHECKPOINT_XML_NO_DOMAIN;
    const TextHandle text(virDomainCheckpointGetXMLDesc(found.get(), kFlags));
    if (!text) return LibvirtFailure("checkpoint {}", checkpoint);
    const XmlDocument xml(text.get());
    Sizes sizes;
    for (const std::string& device : xml.Values("/domaincheckpoint/disks/disk/@name")) {
      const auto size = ToNumber<std::uint64_t>(
          xml.Value(fmt::format("/domaincheckpoint/disks/disk[@name='{}']/@size", device)));
      if (size) sizes[device] = *size;
    }
    return sizes;
  });
}

Result<void> Hypervisor::AddCheckpoint(const InstanceId& id, const std::string& xml) {
  return CallForCopy(*this, *link_, id, [id, xml](virDomainPtr domain) -> Result<void> {
    const CheckpointHandle added(virDomainCheckpointCreateXML(domain, xml.c_str(), /*flags=*/0),
                                 &virDomainCheckpointFree);
    if (!added) return LibvirtFailure("cannot track the writes of instance {}", id);
    return {};
  });
}

Result<void> Hypervisor::RemoveCheckpoints(const InstanceId& id) {
  return CallForCopy(*this, *link_, id, [id](virDomainPtr domain) -> Result<void> {
    virDomainCheckpointPtr* list = nullptr;
    const int count = virDomainListAllCheckpoints(domain, &list, /*flags=*/0);
    if (count < 0) return LibvirtFailure("cannot list the checkpoints of instance {}", id);
    const std::unique_ptr<virDomainCheckpointPtr, decltype(&std::free)> owner(list, &std::free);
    Result<void> all;
    for (virDomainCheckpointPtr listed : std::span(list, static_cast<std::size_t>(count))) {
      const CheckpointHandle checkpoint(listed, &virDomainCheckpointFree);
      // The first call fails if the bitmaps are gone already.
      if (virDomainCheckpointDelete(listed, /*flags=*/0) < 0 &&
          virDomainCheckpointDelete(listed, VIR_DOMAIN_CHECKPOINT_DELETE_METADATA_ONLY) < 0)
        all = LibvirtFailure("cannot remove a checkpoint of instance {}", id);
    }
    return all;
  });
}

}  // namespace sf::compute
