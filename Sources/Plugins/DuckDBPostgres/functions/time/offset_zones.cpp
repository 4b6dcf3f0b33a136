// Zones that are an offset with minutes, by the name that PostgreSQL gives them: <+05:30>-05:30.
//
// The engine's ICU makes such zones, but reads their names with number formats whose data the engine was built without, so it finds none. It calls its
// reader through the dynamic linker, which takes the one below in its place. The names of classes are those of the ICU inside the pinned engine; with
// another one nothing is replaced, these zones are unknown again, and Tests/slt/tables/time/offset_zones.slt fails.
#include <cstdint>
#include <cstdio>

namespace icu_66 {

class UnicodeString {
public:
	int32_t toUTF8(int32_t start, int32_t length, char *target, int32_t capacity) const;
};

class TimeZone {
public:
	__attribute__((visibility("default"), used)) static int8_t parseCustomID(const UnicodeString &id, int32_t &sign, int32_t &hours, int32_t &minutes, int32_t &seconds);
};

int8_t TimeZone::parseCustomID(const UnicodeString &id, int32_t &sign, int32_t &hours, int32_t &minutes, int32_t &seconds) {
	char name[64] = {};
	char side[2] = {};
	id.toUTF8(0, 15, name, sizeof(name) - 1);
	// What stands behind the bracket counts to the west.
	if (sscanf(name, "<%*[-+:0-9]>%1[-+]%2d:%2d", side, &hours, &minutes) != 3) {
		return false;
	}
	sign = side[0] == '-' ? 1 : -1;
	seconds = 0;
	return hours >= 0 && hours < 24 && minutes >= 0 && minutes < 60;
}

} // namespace icu_66
