// What a zone calls its time: EST in winter, EDT in summer.
#pragma once
#include <cstdint>
#include <string>

namespace lbx {

// The abbreviation of `zone` at a moment, whose local time is `offset` seconds ahead of UTC. From the system's zone files; where they have none, the
// offset itself, as -03 or +05:30.
std::string ZoneAbbreviation(const std::string &zone, int64_t seconds, int32_t offset);
// -03, +05:30
std::string OffsetWritten(int32_t offset);

} // namespace lbx
