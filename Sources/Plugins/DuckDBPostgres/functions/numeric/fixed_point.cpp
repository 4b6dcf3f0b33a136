#include "fixed_point.hpp"
#include "packed_numeric.hpp"
#include "small_numeric.hpp"

#include "duckdb/common/enums/date_part_specifier.hpp"
#include "duckdb/common/vector_operations/unary_executor.hpp"
#include "duckdb/planner/expression/list.hpp"

namespace lbx {

using namespace duckdb;

namespace {

constexpr int FIXED_DIGITS = 18;
// With more places the digits before the point would seldom fit.
constexpr int FIXED_SCALE_MAX = 12;

string FixedPointName(int scale) {
	return "lbx_fixed_point_" + std::to_string(scale);
}

const Value *ValueOf(const Expression &expression) {
	bool is_constant = expression.GetExpressionClass() == ExpressionClass::BOUND_CONSTANT;
	return is_constant ? &expression.Cast<BoundConstantExpression>().value : nullptr;
}

// As time/fields.cpp computes them.
std::optional<int> ScaleOfField(const Expression &unit, const LogicalType &time) {
	auto name = ValueOf(unit);
	auto field = DatePartSpecifier::INVALID;
	if (!name || name->IsNull() || !TryGetDatePartSpecifier(name->ToString(), field)) {
		return std::nullopt;
	}
	switch (field) {
	case DatePartSpecifier::EPOCH:
		return time.id() == LogicalTypeId::DATE ? 0 : 6;
	case DatePartSpecifier::SECOND:
		return 6;
	case DatePartSpecifier::MILLISECONDS:
		return 3;
	case DatePartSpecifier::JULIAN_DAY:
		return std::nullopt;
	default:
		return 0;
	}
}

class ScaleFinder {
public:
	explicit ScaleFinder(const ScaleOfInput &of_input) : of_input(of_input) {}

	std::optional<int> Of(const Expression &numeric) const {
		if (auto value = ValueOf(numeric)) {
			SmallNumeric number;
			return !value->IsNull() && number.Read(StringValue::Get(*value)) ? std::optional(number.scale)
			                                                                 : std::nullopt;
		}
		vector<const Expression *> choices;
		switch (numeric.GetExpressionClass()) {
		case ExpressionClass::BOUND_CAST: {
			auto &type = numeric.Cast<BoundCastExpression>().child->return_type;
			return type.IsNumeric() && !type.IsFloating() ? std::optional(ScaleOf(type)) : std::nullopt;
		}
		case ExpressionClass::BOUND_FUNCTION:
			return OfCall(numeric.Cast<BoundFunctionExpression>());
		case ExpressionClass::BOUND_CASE:
			for (auto &check : numeric.Cast<BoundCaseExpression>().case_checks) {
				choices.push_back(check.then_expr.get());
			}
			choices.push_back(numeric.Cast<BoundCaseExpression>().else_expr.get());
			return OfChoices(choices);
		default:
			return numeric.GetExpressionType() == ExpressionType::OPERATOR_COALESCE
			           ? OfChoices(Pointers(numeric.Cast<BoundOperatorExpression>().children))
			           : of_input(numeric);
		}
	}

private:
	static vector<const Expression *> Pointers(const vector<Bound> &expressions) {
		vector<const Expression *> pointers;
		for (auto &expression : expressions) {
			pointers.push_back(expression.get());
		}
		return pointers;
	}

	// The chosen value keeps its own scale, so all must have the same.
	std::optional<int> OfChoices(const vector<const Expression *> &choices) const {
		std::optional<int> common;
		for (auto choice : choices) {
			if (ValueOf(*choice) && ValueOf(*choice)->IsNull()) {
				continue;
			}
			auto own = Of(*choice);
			if (!own || own != common.value_or(*own)) {
				return std::nullopt;
			}
			common = own;
		}
		return common;
	}

	std::optional<int> OfCall(const BoundFunctionExpression &call) const {
		static const std::set<string> whole{"round", "trunc", "floor", "ceil", "ceiling", "sign", "lbx_whole_numeric"};
		static const std::set<string> keeping{"lbx_numeric",   "-", "+", "abs", "@", "lbx_open_greatest",
		                                      "lbx_open_least"};
		auto &name = call.function.name;
		auto &arguments = call.children;
		if (name == "extract") {
			return ScaleOfField(*arguments[0], arguments[1]->return_type);
		}
		if (whole.count(name) || name == "lbx_digits") {
			auto places = arguments.size() == 1 ? nullptr : ValueOf(*arguments.back());
			bool is_known = places && !places->IsNull();
			return is_known                ? std::optional(MaxValue(places->GetValue<int32_t>(), 0))
			       : arguments.size() == 1 ? std::optional(0)
			                               : std::nullopt;
		}
		if (keeping.count(name)) {
			return OfChoices(Pointers(arguments));
		}
		bool multiplies = name == OPEN_PREFIX + "*";
		if (!multiplies && name != OPEN_PREFIX + "+" && name != OPEN_PREFIX + "-" && name != OPEN_PREFIX + "%") {
			return of_input(call);
		}
		auto left = Of(*arguments[0]), right = left ? Of(*arguments[1]) : std::nullopt;
		bool fits = right && MaxValue(*left, *right) <= FIXED_SCALE_MAX;
		return fits ? std::optional(multiplies ? *left + *right : MaxValue(*left, *right)) : std::nullopt;
	}

	const ScaleOfInput &of_input;
};

// The writer writes nothing. It lets an argument that is computed arrive packed.
void RunFixedPoint(DataChunk &input, ExpressionState &state, Vector &result) {
	NumericWriter unused(state, result);
	int scale = DecimalType::GetScale(result.GetType());
	UnsignedWide limit = PowerOfTen(FIXED_DIGITS);
	UnaryExecutor::Execute<string_t, int64_t>(input.data[0], result, input.size(), [&](string_t value) {
		SmallNumeric number;
		if (!ReadSmall(value, number) || number.scale != scale || Magnitude(number.digits) >= limit) {
			Fail(failures::OUT_OF_RANGE, "22003",
			     "a numeric does not fit an accelerated aggregate\nCast it to numeric(p, s), or SET acceleration = "
			     "off.");
		}
		return int64_t(number.digits);
	});
}

} // namespace

std::optional<int> KnownScale(const Expression &numeric, const ScaleOfInput &of_input) {
	auto scale = ScaleFinder(of_input).Of(numeric);
	return scale && *scale <= FIXED_SCALE_MAX ? scale : std::nullopt;
}

Bound AsFixedPoint(ClientContext &context, Bound numeric, int scale) {
	return OwnCall(context, FixedPointName(scale), Arguments(std::move(numeric)));
}

// One function for each scale: a return type that depends on an argument would not survive a copy of the plan.
void AddFixedPoint(Functions &functions) {
	for (int scale = 0; scale <= FIXED_SCALE_MAX; scale++) {
		auto type = LogicalType::DECIMAL(FIXED_DIGITS, scale);
		functions.Add(Packing(ScalarFunction(FixedPointName(scale), {OpenType()}, type, RunFixedPoint)));
	}
}

} // namespace lbx
