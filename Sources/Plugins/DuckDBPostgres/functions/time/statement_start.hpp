#pragma once

namespace lbx {

// A connection has a state under this key once statement_timestamp() was computed on it.
constexpr const char *STATEMENT_START_READ_KEY = "lbx_statement_start_read";

} // namespace lbx
