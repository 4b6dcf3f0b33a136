#include "summands.hpp"
#include "packed_numeric.hpp"
#include "small_numeric.hpp"

#include "duckdb/common/vector_operations/unary_executor.hpp"
#include "duckdb/planner/expression/bound_function_expression.hpp"

namespace lbx {

using namespace duckdb;

namespace {

constexpr int TAIL_PLACES = LONG_SUMMAND_PLACES - SUMMAND_PLACES;

constexpr SummandPart SUMMAND_PARTS[] = {
	{SummandPart::DIGITS},           {SummandPart::SCALE},      {SummandPart::SCALE, false, true},
	{SummandPart::DIGITS, true},     {SummandPart::TAIL, true}, {SummandPart::SCALE, true},
	{SummandPart::SCALE, true, true}};

struct Summand {
	Wide digits, tail;
	int32_t scale;
};

constexpr Summand UNFIT_SUMMAND{0, 0, SUMMAND_UNFIT};

// A text with more places than the digits hold is cut in two, which needs no division and takes any number of digits.
std::optional<Summand> CutSummand(std::string_view text) {
	if (text.size() < SUMMAND_PLACES + 3) {
		return std::nullopt;
	}
	auto point = text.substr(0, text.size() - SUMMAND_PLACES - 1).find('.');
	if (point == string::npos) {
		return std::nullopt;
	}
	auto rest = text.substr(point + 1 + SUMMAND_PLACES);
	SmallNumeric head, tail;
	if (rest.size() > TAIL_PLACES || !head.Read(text.substr(0, text.size() - rest.size())) || !tail.Read(rest)) {
		return UNFIT_SUMMAND;
	}
	auto digits = tail.digits * PowerOfTen(TAIL_PLACES - int(rest.size()));
	return Summand{head.digits, text[0] == '-' ? -digits : digits, int32_t(SUMMAND_PLACES + rest.size())};
}

Summand SplitSummand(const string_t &value) {
	if (auto cut = CutSummand(View(value))) {
		return *cut;
	}
	SmallNumeric number;
	if (!ReadSmall(value, number)) {
		return {0, 0, View(value) == "NaN" ? SUMMAND_NAN : SUMMAND_UNFIT};
	}
	if (number.scale <= SUMMAND_PLACES) {
		Wide digits;
		bool fits = TryMultiply(number.digits, PowerOfTen(SUMMAND_PLACES - number.scale), digits);
		return fits ? Summand{digits, 0, number.scale} : UNFIT_SUMMAND;
	}
	auto unit = PowerOfTen(number.scale - SUMMAND_PLACES), digits = number.digits / unit;
	return {digits, (number.digits - digits * unit) * PowerOfTen(LONG_SUMMAND_PLACES - number.scale), number.scale};
}

Summand SummandOf(const string_t &value, SummandPart part) {
	auto summand = SplitSummand(value);
	summand = summand.tail == 0 || part.is_long ? summand : UNFIT_SUMMAND;
	if (part.is_checked && summand.scale == SUMMAND_UNFIT) {
		FailUnfitSummand();
	}
	return summand;
}

// The writer writes nothing. It lets an argument that is computed arrive packed.
void RunSummandPart(SummandPart part, DataChunk &input, ExpressionState &state, Vector &result) {
	NumericWriter unused(state, result);
	if (part.field == SummandPart::SCALE) {
		auto scale = [&](string_t value) { return SummandOf(value, part).scale; };
		return UnaryExecutor::Execute<string_t, int32_t>(input.data[0], result, input.size(), scale);
	}
	UnaryExecutor::Execute<string_t, hugeint_t>(input.data[0], result, input.size(), [&](string_t value) {
		auto summand = SummandOf(value, part);
		return FromWide(part.field == SummandPart::TAIL ? summand.tail : summand.digits);
	});
}

void RunSummandFields(SummandPart part, DataChunk &input, ExpressionState &state, Vector &result) {
	NumericWriter unused(state, result);
	UnifiedVectorFormat values;
	input.data[0].ToUnifiedFormat(input.size(), values);
	auto texts = UnifiedVectorFormat::GetData<string_t>(values);
	auto &fields = StructVector::GetEntries(result);
	auto digits = FlatVector::GetData<hugeint_t>(*fields[SummandPart::DIGITS]);
	auto tails = FlatVector::GetData<hugeint_t>(*fields[SummandPart::TAIL]);
	auto scales = FlatVector::GetData<int32_t>(*fields[SummandPart::SCALE]);
	for (idx_t row = 0; row < input.size(); row++) {
		if (auto index = values.sel->get_index(row); values.validity.RowIsValid(index)) {
			auto summand = SummandOf(texts[index], part);
			digits[row] = FromWide(summand.digits);
			tails[row] = FromWide(summand.tail);
			scales[row] = summand.scale;
		} else {
			FlatVector::SetNull(result, row, true);
		}
	}
}

} // namespace

std::optional<SummandPart> SummandPart::Of(const Expression &expression) {
	if (expression.GetExpressionClass() != ExpressionClass::BOUND_FUNCTION) {
		return std::nullopt;
	}
	auto &name = expression.Cast<BoundFunctionExpression>().function.name;
	for (auto part : SUMMAND_PARTS) {
		if (name.find("summand") != string::npos && name == part.FunctionName()) {
			return part;
		}
	}
	return std::nullopt;
}

string SummandPart::FunctionName() const {
	static const char *const names[] = {"digits", "tail", "scale"};
	return string(is_long ? "lbx_long_summand_" : "lbx_summand_") + (is_checked ? "checked_" : "") + names[field];
}

Bound SummandPart::AllFields(Bound value) const {
	auto type =
		LogicalType::STRUCT({{"digits", LogicalType::HUGEINT}, {"tail", LogicalType::HUGEINT}, {"scale", INT4}});
	auto run = [part = *this](DataChunk &input, ExpressionState &state, Vector &result) {
		RunSummandFields(part, input, state, result);
	};
	auto function = Packing(ScalarFunction(is_long ? "lbx_long_summand" : "lbx_summand", {OpenType()}, type, run));
	function.SetFallible();
	return make_uniq<BoundFunctionExpression>(type, std::move(function), Arguments(std::move(value)), nullptr);
}

void FailUnfitSummand() {
	Fail(failures::OUT_OF_RANGE, "22003",
	     "a numeric has too many digits for an accelerated sum\nRound it to 20 places, or SET acceleration = off.");
}

void AddSummands(Functions &functions) {
	for (auto part : SUMMAND_PARTS) {
		auto run = [part](DataChunk &input, ExpressionState &state, Vector &result) {
			RunSummandPart(part, input, state, result);
		};
		auto type = part.field == SummandPart::SCALE ? INT4 : LogicalType::HUGEINT;
		functions.Add(Packing(ScalarFunction(part.FunctionName(), {OpenType()}, type, run)));
	}
}

} // namespace lbx
