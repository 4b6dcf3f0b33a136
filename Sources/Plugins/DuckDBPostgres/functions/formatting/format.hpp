// to_char's, to_date's and to_timestamp's templates for moments: words like HH24 with letters between them.
#pragma once
#include "../rows.hpp"

#include "duckdb/common/types/interval.hpp"
#include "duckdb/common/types/timestamp.hpp"

namespace lbx {

struct NumberWord;

// One item of a template. `word` is empty for a text that stands for itself.
struct FormatItem {
	string word;       // in upper case, as the table of words has it
	string text;       // as written
	bool fills = true; // not after FM
	char suffix = 0;   // 'T' for TH, 't' for th
	// Where the word is one of those that only show a field.
	const NumberWord *number = nullptr;
};

vector<FormatItem> ReadTemplate(std::string_view text);

// What a template shows or reads.
struct Moment {
	int64_t year = 1;
	int32_t month = 1;
	int32_t day = 1;
	int64_t hour = 0;
	int32_t minute = 0;
	int32_t second = 0;
	int32_t micros = 0;
	int32_t offset = 0; // seconds ahead of UTC
	string zone;        // as its time is called; empty without one
	bool is_interval = false;
};

string Written(const Moment &moment, const vector<FormatItem> &items);

// A template of numbers with their zeros in front, and texts between them, as 'YYYY-MM-DD HH24:MI:SS' is. For the years
// 1 to 9999 each digit has a fixed place.
class FixedTemplate {
public:
	// Nothing for any other template.
	static std::optional<FixedTemplate> Of(const vector<FormatItem> &items);

	static bool Fits(const Moment &moment) { return moment.year >= 1 && moment.year <= 9999 && !moment.is_interval; }
	string_t Write(const Moment &moment, Vector &result) const;

private:
	string pattern;
	// With the place behind each in the pattern.
	std::vector<std::pair<const NumberWord *, idx_t>> numbers;
};

// Throws 22007 and 22008. `offset` gets the minutes of TZH and TZM, where the template has them.
Moment Parsed(std::string_view text, const vector<FormatItem> &items, std::optional<int32_t> &offset);

string WrittenNumber(string digits, bool is_negative, std::string_view pattern);

extern const char *const MONTHS[12];
extern const char *const DAYS[7]; // from Sunday

} // namespace lbx
