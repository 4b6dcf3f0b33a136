// A numeric without a precision as integers, whose sums and maximum over rows give PostgreSQL's sum:
//
//   x           lbx_summand_digits(x)      lbx_summand_scale(x)
//   1.50        150000000000000000000      2
//   NaN         0                          SUMMAND_NAN
//   1e-21       0                          SUMMAND_UNFIT, as for an infinity and for 1.8e18 and more
//
// The long form, lbx_long_summand_…, has a third integer: the tail, with the digits from the 21st place to the 48th.
// None of these fails. Stored rollups hold these numbers, so another meaning needs other names.
#pragma once
#include "open_type.hpp"

namespace lbx {

// Those of a quotient from 0.0001 up; and as many more as leave room for a sum of ten billion rows.
constexpr int SUMMAND_PLACES = 20, LONG_SUMMAND_PLACES = 48;
// Above every scale. NaN is the greatest, since it decides a sum whatever else there is.
constexpr int32_t SUMMAND_UNFIT = 1 << 20, SUMMAND_NAN = SUMMAND_UNFIT + 1;

struct SummandPart {
	enum Field : uint8_t { DIGITS, TAIL, SCALE };

	// Nothing unless the expression is the call of a part.
	static std::optional<SummandPart> Of(const duckdb::Expression &expression);
	string FunctionName() const;
	// A struct of all fields, for which the value is computed and read once. It cannot be serialized.
	Bound AllFields(Bound value) const;

	Field field;
	bool is_long = false;
	// Of the scale: it fails in place of SUMMAND_UNFIT.
	bool is_checked = false;
};

// Whether it is the call of a part that cannot fail.
inline bool IsSummandPart(const duckdb::Expression &expression) {
	auto part = SummandPart::Of(expression);
	return part && !part->is_checked;
}

// With an SQLSTATE for which the statement runs again without acceleration.
[[noreturn]] void FailUnfitSummand();

void AddSummands(Functions &functions);

} // namespace lbx
