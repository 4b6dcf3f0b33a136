// Ranges and multiranges. A column holds the text that PostgreSQL writes, with moments in UTC; whole numbers and dates have the form [a,b).
// Both are computed with as a list of spans: sorted, none empty, no two touching. A range has at most one.
#pragma once
#include "../binding.hpp"
#include "lbx_dialect.h"

namespace lbx {

struct RangeKind {
	LogicalType range;
	LogicalType multirange;
	LogicalType element;

	static const vector<RangeKind> &All();
	// Of a range or multirange type; null for any other.
	static const RangeKind *Of(const LogicalType &type);
};

struct RangeBound {
	bool is_lower = false;
	bool is_inclusive = false;
	bool is_missing = true;
	// An integer, days or microseconds; `digits` for a numeric.
	int64_t whole = 0;
	string digits;

	// The bound of what lies beyond this one.
	RangeBound Opposite() const;
	// -1, 0 or 1, by where they cut the line: 1) comes before [1, and 1] before (1.
	static int Compare(const RangeBound &a, const RangeBound &b);
};

struct RangeSpan {
	RangeBound lower;
	RangeBound upper;
};

using RangeSpans = vector<RangeSpan>;

// The span between two bounds in its one form; none where it is empty. Throws 22000 where they are the wrong way round.
RangeSpans SpansBetween(const RangeKind &kind, RangeBound lower, RangeBound upper);
// Whether nothing lies between the end of one span and the beginning of another.
bool AreAdjacent(const RangeBound &upper, const RangeBound &lower);
// Spans in any order as a sorted list.
RangeSpans MergedSpans(RangeSpans spans);
// Of a stored range or multirange.
RangeSpans StoredSpans(const RangeKind &kind, std::string_view text);
string RangeText(const RangeKind &kind, const RangeSpans &spans, bool is_multirange);

// Has ranges compared by their bounds; false for any other type.
bool PushRange(ClientContext &context, Bound &source, const LogicalType &type);

} // namespace lbx
