// A numeric without a precision whose values all have one scale is a DECIMAL in all but its type. As one it sorts by
// its bits, and a cast gives the numeric back with every digit.
#pragma once
#include "open_type.hpp"

namespace lbx {

// The scale of all finite values of a numeric, by the rules of the calls that compute it. `of_input` is asked for the
// parts that no rule covers.
using ScaleOfInput = std::function<std::optional<int>(const duckdb::Expression &)>;
std::optional<int> KnownScale(const duckdb::Expression &numeric, const ScaleOfInput &of_input);

// The numeric as a DECIMAL of 18 digits. For a value of another scale, a longer one or one that is not finite it fails,
// with an SQLSTATE for which the statement runs again without acceleration.
Bound AsFixedPoint(ClientContext &context, Bound numeric, int scale);

void AddFixedPoint(Functions &functions);

} // namespace lbx
