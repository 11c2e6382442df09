// SPDX-License-Identifier: Apache-2.0
#pragma once

/// The file of sf has one text that says where it runs: this beginning, the architecture, a
/// semicolon, the oldest system, and a NUL. A node reads it from the file that it serves.
#define SF_CLIENT_STAMP "@(#)sf runs on "
