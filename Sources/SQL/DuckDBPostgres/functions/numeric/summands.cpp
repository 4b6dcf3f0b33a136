#include "summands.hpp"
#include "packed_numeric.hpp"
#include "small_numeric.hpp"

#include "duckdb/common/vector_operations/unary_executor.hpp"

namespace lbx {

using namespace duckdb;

namespace {

struct Summand {
	Wide digits;
	int32_t scale;
};

Summand SummandOf(const string_t &value) {
	SmallNumeric number;
	if (!ReadSmall(value, number)) {
		return {0, View(value) == "NaN" ? SUMMAND_NAN : SUMMAND_UNFIT};
	}
	Wide digits;
	bool fits;
	if (number.scale <= SUMMAND_PLACES) {
		fits = TryMultiply(number.digits, PowerOfTen(SUMMAND_PLACES - number.scale), digits);
	} else {
		auto unit = PowerOfTen(number.scale - SUMMAND_PLACES);
		digits = number.digits / unit;
		fits = digits * unit == number.digits;
	}
	return fits ? Summand{digits, number.scale} : Summand{0, SUMMAND_UNFIT};
}

// The writer writes nothing. It lets an argument that is computed arrive packed.
void RunSummandDigits(DataChunk &input, ExpressionState &state, Vector &result) {
	NumericWriter unused(state, result);
	auto digits = [](string_t value) { return FromWide(SummandOf(value).digits); };
	UnaryExecutor::Execute<string_t, hugeint_t>(input.data[0], result, input.size(), digits);
}

template <bool IS_CHECKED>
void RunSummandScale(DataChunk &input, ExpressionState &state, Vector &result) {
	NumericWriter unused(state, result);
	UnaryExecutor::Execute<string_t, int32_t>(input.data[0], result, input.size(), [](string_t value) {
		auto scale = SummandOf(value).scale;
		if (IS_CHECKED && scale == SUMMAND_UNFIT) {
			FailUnfitSummand();
		}
		return scale;
	});
}

} // namespace

void FailUnfitSummand() {
	Fail(failures::OUT_OF_RANGE, "22003",
	     "a numeric has too many digits for an accelerated sum\nRound it to 20 places, or SET acceleration = off.");
}

void AddSummands(Functions &functions) {
	auto open = OpenType();
	functions.Add(Packing(ScalarFunction(SUMMAND_DIGITS, {open}, LogicalType::HUGEINT, RunSummandDigits)));
	functions.Add(Packing(ScalarFunction(SUMMAND_SCALE, {open}, INT4, RunSummandScale<false>)));
	functions.Add(Packing(ScalarFunction(SUMMAND_CHECKED_SCALE, {open}, INT4, RunSummandScale<true>)));
}

} // namespace lbx
