# SPDX-License-Identifier: Apache-2.0
# Fetches, checks and caches images, and makes disks and config drives.
sf_library(sf_images
  archive.cc
  blob_files.cc
  boot_firmware.cc
  cloud_config.cc
  config_drive.cc
  digest.cc
  fetch_rules.cc
  foreign_formats.cc
  growing_file.cc
  idle_jobs.cc
  image_cache.cc
  image_file.cc
  image_index.cc
  image_ref.cc
  kept_files.cc
  lost_found.cc
  qcow2.cc
  qemu_img.cc
  shared_fetches.cc
  ssh_keys.cc
  transfer.cc
  upload_files.cc
  user_data.cc
  integrity.cc
  route.cc
  scrub.cc
  file_stream.cc)
target_link_libraries(sf_images
  PUBLIC sf_base sf_process sf_protocols PkgConfig::SODIUM OpenSSL::Crypto
  PRIVATE sf_templates PkgConfig::ARCHIVE PkgConfig::YAML)
