// Zone files (RFC 8536) say when a zone's time changes, and how its times are called. Only those names are read here: offsets are the engine's.
//
//   header   "TZif", version, 15 reserved, then six counts of 4 bytes: isut, isstd, leap, transitions, types, characters
//   data     transitions (4 bytes each, 8 in the second block), their types (1), types (offset 4, is_dst 1, name 1), characters, leap seconds ..
//   second   header and data again with times of 8 bytes, then a line: the rule for the time behind the last transition
#include "zones.hpp"

#include "../functions.hpp"

#include <fstream>
#include <iterator>
#include <mutex>

namespace lbx {

using namespace duckdb;

namespace {

struct LocalType {
	int32_t offset;
	string name;
};

struct ZoneFile {
	vector<int64_t> changes;
	vector<uint8_t> kinds; // of the time from a change on
	vector<LocalType> types;

	static shared_ptr<const ZoneFile> Read(const string &zone);
};

struct Counts {
	uint32_t isut, isstd, leap, changes, types, letters;
	idx_t Size(idx_t width) const {
		return changes * (width + 1) + types * 6 + letters + leap * (width + 4) + isstd + isut;
	}
};

uint64_t Number(const string &data, idx_t at, idx_t width) {
	uint64_t value = 0;
	for (idx_t i = 0; i < width; i++) {
		value = value << 8 | static_cast<unsigned char>(data[at + i]);
	}
	return value;
}

constexpr idx_t HEADER = 44;

std::optional<Counts> CountsAt(const string &data, idx_t at) {
	if (data.size() < at + HEADER || data.compare(at, 4, "TZif") != 0) {
		return std::nullopt;
	}
	Counts counts;
	uint32_t *fields[] = {&counts.isut, &counts.isstd, &counts.leap, &counts.changes, &counts.types, &counts.letters};
	for (idx_t i = 0; i < 6; i++) {
		*fields[i] = static_cast<uint32_t>(Number(data, at + 20 + i * 4, 4));
		if (*fields[i] > 100000) {
			return std::nullopt;
		}
	}
	return counts;
}

shared_ptr<const ZoneFile> ZoneFile::Read(const string &zone) {
	if (zone.empty() || zone[0] == '/' || zone.find("..") != string::npos) {
		return nullptr;
	}
	std::ifstream file("/usr/share/zoneinfo/" + zone, std::ios::binary);
	string data((std::istreambuf_iterator<char>(file)), std::istreambuf_iterator<char>());
	auto first = CountsAt(data, 0);
	idx_t at = first ? HEADER + first->Size(4) : 0;
	auto counts = first ? CountsAt(data, at) : std::nullopt;
	if (!counts || data.size() < at + HEADER + counts->Size(8)) {
		return nullptr;
	}
	auto result = make_shared_ptr<ZoneFile>();
	at += HEADER;
	auto kinds = at + counts->changes * 8;
	auto types = kinds + counts->changes;
	auto letters = types + counts->types * 6;
	for (idx_t i = 0; i < counts->changes; i++) {
		result->changes.push_back(static_cast<int64_t>(Number(data, at + i * 8, 8)));
		result->kinds.push_back(static_cast<uint8_t>(data[kinds + i]));
	}
	for (idx_t i = 0; i < counts->types; i++) {
		auto name = std::min<idx_t>(static_cast<unsigned char>(data[types + i * 6 + 5]), counts->letters);
		result->types.push_back({static_cast<int32_t>(Number(data, types + i * 6, 4)), string(data.c_str() + letters + name)});
	}
	return std::move(result);
}

shared_ptr<const ZoneFile> Known(const string &zone) {
	static std::mutex lock;
	static std::map<string, shared_ptr<const ZoneFile>> known;
	std::lock_guard<std::mutex> guard(lock);
	auto entry = known.find(zone);
	if (entry == known.end()) {
		if (known.size() > 1000) {
			known.clear();
		}
		entry = known.emplace(zone, ZoneFile::Read(zone)).first;
	}
	return entry->second;
}

} // namespace

string OffsetWritten(int32_t offset) {
	char text[16];
	auto minutes = std::abs(offset) / 60;
	snprintf(text, sizeof(text), minutes % 60 == 0 ? "%c%02d" : "%c%02d:%02d", offset < 0 ? '-' : '+', minutes / 60, minutes % 60);
	return text;
}

string ZoneAbbreviation(const string &zone, int64_t seconds, int32_t offset) {
	auto file = Known(zone);
	if (!file || file->types.empty()) {
		return zone == "UTC" ? zone : OffsetWritten(offset);
	}
	auto next = std::upper_bound(file->changes.begin(), file->changes.end(), seconds) - file->changes.begin();
	auto kind = next > 0 ? file->kinds[next - 1] : 0;
	if (kind < file->types.size() && file->types[kind].offset == offset) {
		return file->types[kind].name;
	}
	// Behind the last change a rule goes on, with the names that were used last.
	for (idx_t i = file->kinds.size(); i-- > 0;) {
		auto &type = file->types[std::min<idx_t>(file->kinds[i], file->types.size() - 1)];
		if (type.offset == offset) {
			return type.name;
		}
	}
	return OffsetWritten(offset);
}

} // namespace lbx
