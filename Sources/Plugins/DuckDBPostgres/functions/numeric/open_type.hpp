// The engine's type for numeric without a precision: bytes that are PostgreSQL's text of the number, compared by a key
// of them. Numbers that fit into 128 bits are computed with as such (small_numeric.hpp), all others as `OpenNumeric`.
#pragma once
#include "../binding.hpp"
#include "numeric.hpp"
#include "open_numeric.hpp"

namespace lbx {

constexpr const char *OPEN_TYPE = "open_numeric";
// Before the names of functions that compute with such numerics alone.
const string OPEN_PREFIX = "lbx_open_";
// The call around the cast that makes a key.
constexpr const char *OPEN_KEY = "lbx_open_key";

LogicalType OpenType();
bool IsOpen(const LogicalType &type);

// digits / 10^scale
struct SmallNumeric {
	// The most behind the point.
	static constexpr int DIGITS = 37;

	Wide digits = 0;
	int scale = 0;

	// False for what is longer, or not finite.
	bool Read(std::string_view text);
	// With more places behind the point; false where it does not fit.
	bool Raise(int to);
	// Of at least 48 bytes; gives the length.
	idx_t Write(char *buffer) const;
};

// a / b into `a`, with PostgreSQL's digits; false where 128 bits do not do.
bool SmallQuotient(SmallNumeric &a, const SmallNumeric &b);

inline std::string_view View(const string_t &text) {
	return std::string_view(text.GetData(), text.GetSize());
}
// A stored value: it was checked when it was made.
OpenNumeric Stored(const string_t &text);
string_t Keep(Vector &result, const OpenNumeric &value);
string_t Keep(Vector &result, const SmallNumeric &value);

// value / 10^scale
OpenNumeric OpenOf(Wide value, int scale);
// Makes a * b, a / b, a % b and their kin, by the function's name, operators of two numerics without a precision.
duckdb::unique_ptr<duckdb::FunctionData> BindOpenOperator(ClientContext &, ScalarFunction &function, vector<Bound> &arguments);
// The number as numeric(precision, scale) holds it. Throws 22003.
OpenNumeric Fitted(const OpenNumeric &value, int precision, int scale);

// The variance of so many numbers, or its root, by their sum and that of their squares. The count is above 0, and above 1 for a sample.
OpenNumeric SpreadOf(int64_t count, const OpenNumeric &sum, const OpenNumeric &squares, bool is_sample, bool is_root);

// The scale of the decimals that an aggregate gathers.
struct HeldScale final : duckdb::FunctionData {
	explicit HeldScale(int scale) : scale(scale) {}
	duckdb::unique_ptr<FunctionData> Copy() const override { return duckdb::make_uniq<HeldScale>(scale); }
	bool Equals(const FunctionData &other) const override { return scale == other.Cast<HeldScale>().scale; }
	const int scale;
};
// The call that makes such a numeric of a decimal and the scale to show it with (scaled_aggregates.cpp).
constexpr const char *WITH_SCALE = "lbx_with_scale";
void AddScaledAggregates(Functions &functions);
// Turns sum, avg, min and max of that call into one of its two arguments.
duckdb::unique_ptr<duckdb::FunctionData> BindOverScales(ClientContext &context, AggregateFunction &function, vector<Bound> &arguments);

// Bytes that sort as the numbers do.
void WriteOpenKey(std::string_view text, string &key);
// -1, 0 or 1
int CompareOpen(const string_t &a, const string_t &b);

// Makes a value that is or has such numerics one that the engine compares as the numbers do. False for all others.
bool PushOpen(ClientContext &context, Bound &source, const LogicalType &type);

} // namespace lbx
