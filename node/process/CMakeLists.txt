# SPDX-License-Identifier: Apache-2.0
# Runs other programs, with limits on their time, their output and their files.
sf_library(sf_process child_process.cc landlock.cc own_programs.cc)
target_link_libraries(sf_process PUBLIC sf_base)
