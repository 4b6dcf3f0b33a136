// A numeric without a precision as two integers, whose sum and maximum over rows give PostgreSQL's sum:
//
//   x           lbx_summand_digits(x)      lbx_summand_scale(x)
//   1.50        150000000000000000000      2
//   NaN         0                          SUMMAND_NAN
//   1e-21       0                          SUMMAND_UNFIT, as for an infinity and for 1.8e18 and more
//
// Neither fails. Stored rollups hold these numbers, so another meaning needs other names.
#pragma once
#include "open_type.hpp"

namespace lbx {

constexpr const char *SUMMAND_DIGITS = "lbx_summand_digits";
constexpr const char *SUMMAND_SCALE = "lbx_summand_scale";
// Fails where the other gives SUMMAND_UNFIT.
constexpr const char *SUMMAND_CHECKED_SCALE = "lbx_summand_checked_scale";

// Those of a quotient from 0.0001 up.
constexpr int SUMMAND_PLACES = 20;
// Above every scale. NaN is the greatest, since it decides a sum whatever else there is.
constexpr int32_t SUMMAND_UNFIT = 1 << 20, SUMMAND_NAN = SUMMAND_UNFIT + 1;

// Whether it is a call of one of the two that cannot fail.
inline bool IsSummandPart(const duckdb::Expression &expression) {
	return IsCallOf(expression, SUMMAND_DIGITS) || IsCallOf(expression, SUMMAND_SCALE);
}

// With an SQLSTATE for which the statement runs again without acceleration.
[[noreturn]] void FailUnfitSummand();

void AddSummands(Functions &functions);

} // namespace lbx
