// + - * / % of numeric without a precision, and its functions. Beside a whole or decimal number both are numeric, beside a floating one both are double
// precision.
#include "open_type.hpp"
#include "../rows.hpp"

#include "duckdb/common/vector_operations/binary_executor.hpp"
#include "duckdb/common/vector_operations/unary_executor.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// 1. What is computed. `Small` says false where 128 bits do not do.

struct PlusOpen {
	static bool Small(SmallNumeric &a, SmallNumeric &b) {
		auto scale = std::max(a.scale, b.scale);
		return a.Raise(scale) && b.Raise(scale) && !__builtin_add_overflow(a.digits, b.digits, &a.digits);
	}
	static OpenNumeric Large(const OpenNumeric &a, const OpenNumeric &b) { return a + b; }
};

struct MinusOpen {
	static bool Small(SmallNumeric &a, SmallNumeric &b) {
		auto scale = std::max(a.scale, b.scale);
		return a.Raise(scale) && b.Raise(scale) && !__builtin_sub_overflow(a.digits, b.digits, &a.digits);
	}
	static OpenNumeric Large(const OpenNumeric &a, const OpenNumeric &b) { return a - b; }
};

struct Over {
	static bool Small(SmallNumeric &a, SmallNumeric &b) { return SmallQuotient(a, b); }
	static OpenNumeric Large(const OpenNumeric &a, const OpenNumeric &b) { return a / b; }
};

struct TimesOpen {
	static bool Small(SmallNumeric &a, SmallNumeric &b) {
		a.scale += b.scale;
		return a.scale <= SmallNumeric::DIGITS && !__builtin_mul_overflow(a.digits, b.digits, &a.digits);
	}
	static OpenNumeric Large(const OpenNumeric &a, const OpenNumeric &b) { return a * b; }
};

struct Rest {
	static bool Small(SmallNumeric &a, SmallNumeric &b) {
		auto scale = std::max(a.scale, b.scale);
		if (b.digits == 0 || !a.Raise(scale) || !b.Raise(scale)) {
			return false;
		}
		a.digits %= b.digits;
		return true;
	}
	static OpenNumeric Large(const OpenNumeric &a, const OpenNumeric &b) { return a % b; }
};

OpenNumeric CommonDivisor(const OpenNumeric &a, const OpenNumeric &b) {
	if (!a.IsFinite() || !b.IsFinite()) {
		return OpenNumeric::NaN();
	}
	// Nothing can cancel the steps below, whose time grows with the square of the digits.
	if (std::min(a.digits.Count(), b.digits.Count()) > 10000) {
		Fail(failures::OUT_OF_RANGE, "54000", "gcd and lcm take numbers of up to 10000 digits");
	}
	auto pair = std::make_pair(a, b);
	while (!pair.second.IsZero()) {
		pair = std::make_pair(pair.second, pair.first % pair.second);
	}
	return OpenNumeric(pair.first.digits, pair.first.scale).Rounded(std::max(a.scale, b.scale));
}

OpenNumeric CommonMultiple(const OpenNumeric &a, const OpenNumeric &b) {
	auto divisor = CommonDivisor(a, b);
	if (!divisor.IsFinite() || divisor.IsZero()) {
		return divisor;
	}
	auto product = Quotient(a, divisor) * b;
	return OpenNumeric(product.digits, product.scale).Rounded(divisor.scale);
}

template <OpenNumeric (*F)(const OpenNumeric &, const OpenNumeric &)>
struct AlwaysLarge {
	static bool Small(SmallNumeric &, SmallNumeric &) { return false; }
	static OpenNumeric Large(const OpenNumeric &a, const OpenNumeric &b) { return F(a, b); }
};

template <class OP>
void RunTwo(DataChunk &input, ExpressionState &state, Vector &result) {
	BinaryExecutor::Execute<string_t, string_t, string_t>(input.data[0], input.data[1], result, input.size(), [&](string_t left, string_t right) {
		SmallNumeric a;
		SmallNumeric b;
		if (a.Read(View(left)) && b.Read(View(right)) && OP::Small(a, b)) {
			return Keep(result, a);
		}
		StopIfCancelled(&state);
		return Keep(result, OP::Large(Stored(left), Stored(right)));
	});
}

template <class F>
ScalarFunction OfOne(const char *name, F body) {
	auto open = OpenType();
	return ScalarFunction(name, {open}, open, [body](DataChunk &input, ExpressionState &state, Vector &result) {
		UnaryExecutor::Execute<string_t, string_t>(input.data[0], result, input.size(), [&](string_t value) {
			StopIfCancelled(&state);
			return Keep(result, body(Stored(value)));
		});
	});
}

const std::map<string, scalar_function_t> OPERATORS = {{"+", RunTwo<PlusOpen>},
                                                       {"-", RunTwo<MinusOpen>},
                                                       {"*", RunTwo<TimesOpen>},
                                                       {"/", RunTwo<Over>},
                                                       {"%", RunTwo<Rest>},
                                                       {"mod", RunTwo<Rest>},
                                                       {"div", RunTwo<AlwaysLarge<Quotient>>},
                                                       {"power", RunTwo<AlwaysLarge<Power>>},
                                                       {"pow", RunTwo<AlwaysLarge<Power>>},
                                                       {"^", RunTwo<AlwaysLarge<Power>>},
                                                       {"**", RunTwo<AlwaysLarge<Power>>},
                                                       {"log", RunTwo<AlwaysLarge<Logarithm>>},
                                                       {"gcd", RunTwo<AlwaysLarge<CommonDivisor>>},
                                                       {"lcm", RunTwo<AlwaysLarge<CommonMultiple>>}};

} // namespace

unique_ptr<FunctionData> BindOpenOperator(ClientContext &, ScalarFunction &function, vector<Bound> &) {
	Become(function, ScalarFunction({OpenType(), OpenType()}, OpenType(), OPERATORS.at(function.name)));
	function.name = OPEN_PREFIX + function.name;
	function.SetFallible();
	return nullptr;
}

void AddOpenOperators(Functions &functions) {
	for (auto &entry : OPERATORS) {
		functions.Add(ScalarFunction(OPEN_PREFIX + entry.first, {OpenType(), OpenType()}, OpenType(), entry.second));
	}
}

// 2. Functions of one number

void AddOpenFunctions(Functions &functions) {
	auto open = OpenType();
	auto add = [&](const char *name, auto body) { functions.Overload(OfOne(name, body)); };
	auto add_called = [&](const char *name, auto body) { functions.Add(OfOne((OPEN_PREFIX + string(name)).c_str(), body)); };
	functions.Add(Each("lbx_digits", {open, INT4, INT4}, open,
	                   [](const Row &row) { return Fitted(Stored(row.Get<string_t>(0)), row.Get<int32_t>(1), row.Get<int32_t>(2)).Text(); }));
	add("-", [](const OpenNumeric &value) { return value.Negated(); });
	add("+", [](const OpenNumeric &value) { return value; });
	add("abs", [](const OpenNumeric &value) { return value.is_negative ? value.Negated() : value; });
	add("@", [](const OpenNumeric &value) { return value.is_negative ? value.Negated() : value; });
	add("round", [](const OpenNumeric &value) { return value.Rounded(0); });
	add("trunc", [](const OpenNumeric &value) { return value.Cut(0); });
	add("floor", [](const OpenNumeric &value) { return value.Floor(); });
	for (auto name : {"ceil", "ceiling"}) {
		add(name, [](const OpenNumeric &value) { return value.Negated().Floor().Negated(); });
	}
	add("sign", [](const OpenNumeric &value) { return value.kind == OpenNumeric::NOT_A_NUMBER ? value : OpenNumeric::Whole(value.Sign()); });
	add_called("trim_scale", [](const OpenNumeric &value) { return value.WithoutZeros(); });
	add_called("sqrt", SquareRoot);
	add_called("exp", Exponential);
	add_called("ln", NaturalLogarithm);
	for (auto name : {"log", "log10"}) {
		add_called(name, [](const OpenNumeric &value) { return Logarithm(OpenNumeric::Whole(10), value); });
	}
	auto places = [](const Row &row) { return std::min(std::max<int64_t>(row.Get<int32_t>(1), -OPEN_WHOLE_MAX - 1), OPEN_SCALE_MAX); };
	functions.Overload(Each("round", {open, INT4}, open, [places](const Row &row) { return Stored(row.Get<string_t>(0)).Rounded(places(row)).Text(); }));
	functions.Overload(Each("trunc", {open, INT4}, open, [places](const Row &row) { return Stored(row.Get<string_t>(0)).Cut(places(row)).Text(); }));
	auto scale_of = [](const OpenNumeric &value) { return value.IsFinite() ? std::optional<int32_t>(value.scale) : std::nullopt; };
	functions.Add(Each("lbx_open_scale", {open}, INT4, [scale_of](const Row &row) { return scale_of(Stored(row.Get<string_t>(0))); }));
	functions.Add(Each("lbx_open_min_scale", {open}, INT4, [scale_of](const Row &row) { return scale_of(Stored(row.Get<string_t>(0)).WithoutZeros()); }));
}

} // namespace lbx
