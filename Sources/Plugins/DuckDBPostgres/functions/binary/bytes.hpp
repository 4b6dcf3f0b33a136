// Parts of byte strings, for bytea and for bit strings.
#pragma once
#include "../rows.hpp"

namespace lbx {

// A bigint argument within bounds that no string is as long as.
int64_t CountIn(const Row &row, idx_t column);
// From the byte `start`, from 1; what lies before the first counts towards the length.
string Section(std::string_view bytes, int64_t start, int64_t length = int64_t(1) << 40);
// overlay(whole PLACING part FROM start [FOR length]), whose numbers are the row's third and fourth.
string Overlaid(std::string_view whole, std::string_view part, const Row &row);

} // namespace lbx
