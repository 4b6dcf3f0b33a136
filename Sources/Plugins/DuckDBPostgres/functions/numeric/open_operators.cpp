// + - * / % of numeric without a precision, and its functions. Beside a whole or decimal number both are numeric,
// beside a floating one both are double precision.
#include "packed_numeric.hpp"
#include "small_numeric.hpp"
#include "../rows.hpp"

#include "duckdb/common/vector_operations/binary_executor.hpp"
#include "duckdb/common/vector_operations/unary_executor.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// 1. What is computed. `Small` says false where 128 bits do not do.

struct PlusOpen {
	static bool Small(SmallNumeric &a, SmallNumeric &b) { return TryAdd(a, b); }
	static OpenNumeric Large(const OpenNumeric &a, const OpenNumeric &b) { return a + b; }
};

struct MinusOpen {
	static bool Small(SmallNumeric &a, SmallNumeric &b) { return TryAdd(a, {-b.digits, b.scale}); }
	static OpenNumeric Large(const OpenNumeric &a, const OpenNumeric &b) { return a - b; }
};

struct Over {
	static bool Small(SmallNumeric &a, SmallNumeric &b) { return SmallQuotient(a, b); }
	static OpenNumeric Large(const OpenNumeric &a, const OpenNumeric &b) { return a / b; }
};

struct TimesOpen {
	static bool Small(SmallNumeric &a, SmallNumeric &b) { return TryMultiply(a, b); }
	static OpenNumeric Large(const OpenNumeric &a, const OpenNumeric &b) { return a * b; }
};

struct Rest {
	static bool Small(SmallNumeric &a, SmallNumeric &b) {
		if (b.digits == 0 || !TryAlign(a, b)) {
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

// A constant is read once for all rows.
class Operand {
public:
	explicit Operand(Vector &values) {
		is_known = values.GetVectorType() == VectorType::CONSTANT_VECTOR && !ConstantVector::IsNull(values) &&
		           ReadSmall(*ConstantVector::GetData<string_t>(values), known);
	}
	bool Read(const string_t &value, SmallNumeric &number) const {
		number = known;
		return is_known || ReadSmall(value, number);
	}

private:
	SmallNumeric known;
	bool is_known;
};

template <class OP>
void RunTwo(DataChunk &input, ExpressionState &state, Vector &result) {
	NumericWriter write(state, result);
	Operand first(input.data[0]), second(input.data[1]);
	auto compute = [&](string_t left, string_t right) {
		if (SmallNumeric a, b; first.Read(left, a) && second.Read(right, b) && OP::Small(a, b)) {
			return write(a);
		}
		StopIfCancelled(&state);
		return write(OP::Large(ReadLarge(left), ReadLarge(right)));
	};
	BinaryExecutor::Execute<string_t, string_t, string_t>(input.data[0], input.data[1], result, input.size(), compute);
}

// `small` changes its argument, or says false where 128 bits do not do.
template <class SMALL, class LARGE>
ScalarFunction OfOne(const string &name, SMALL small, LARGE large) {
	auto run = [small, large](DataChunk &input, ExpressionState &state, Vector &result) {
		NumericWriter write(state, result);
		UnaryExecutor::Execute<string_t, string_t>(input.data[0], result, input.size(), [&](string_t value) {
			if (SmallNumeric number; ReadSmall(value, number) && small(number)) {
				return write(number);
			}
			StopIfCancelled(&state);
			return write(large(ReadLarge(value)));
		});
	};
	return Packing(ScalarFunction(name, {OpenType()}, OpenType(), run));
}

template <Rounding ROUNDING>
bool RoundToWhole(SmallNumeric &number) {
	return TryRound(number, 0, ROUNDING);
}

// round(x, places) and trunc(x, places)
template <Rounding ROUNDING>
void RunPlaces(DataChunk &input, ExpressionState &state, Vector &result) {
	NumericWriter write(state, result);
	auto compute = [&](string_t value, int64_t places) {
		if (SmallNumeric number; ReadSmall(value, number) && TryRound(number, places, ROUNDING)) {
			return write(number);
		}
		StopIfCancelled(&state);
		places = std::clamp(places, -OPEN_WHOLE_MAX - 1, OPEN_SCALE_MAX);
		auto large = ReadLarge(value);
		return write(ROUNDING == Rounding::TOWARD_ZERO ? large.Cut(places) : large.Rounded(places));
	};
	BinaryExecutor::Execute<string_t, int32_t, string_t>(input.data[0], input.data[1], result, input.size(), compute);
}

// The cast to a numeric(precision, scale) that no DECIMAL holds.
void RunDigits(DataChunk &input, ExpressionState &state, Vector &result) {
	NumericWriter write(state, result);
	auto fit = [&](const Row &row) {
		auto value = row.Get<string_t>(0);
		auto precision = row.Get<int32_t>(1), scale = row.Get<int32_t>(2);
		if (SmallNumeric number; ReadSmall(value, number) && TryFit(number, precision, scale)) {
			return write(number);
		}
		return write(Fitted(ReadLarge(value), precision, scale));
	};
	RunRows(input, result, fit, false, &state);
}

bool DropZeros(SmallNumeric &number) {
	for (; number.scale > 0 && number.digits % 10 == 0; number.scale--) {
		number.digits /= 10;
	}
	return true;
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
	Become(function, Packing(ScalarFunction({OpenType(), OpenType()}, OpenType(), OPERATORS.at(function.name))));
	function.name = OPEN_PREFIX + function.name;
	function.SetFallible();
	return nullptr;
}

void AddOpenOperators(Functions &functions) {
	for (auto &entry : OPERATORS) {
		auto open = OpenType();
		functions.Add(Packing(ScalarFunction(OPEN_PREFIX + entry.first, {open, open}, open, entry.second)));
	}
}

// 2. Functions of one number

void AddOpenFunctions(Functions &functions) {
	auto open = OpenType();
	auto add = [&](const char *name, auto small, auto large) { functions.Overload(OfOne(name, small, large)); };
	auto add_exact = [&](const char *name, Wide (*change)(Wide), auto large) {
		auto small = [change](SmallNumeric &number) {
			number.digits = change(number.digits);
			return true;
		};
		add(name, small, large);
	};
	auto add_called = [&](const char *name, auto large) {
		functions.Add(OfOne(
			OPEN_PREFIX + name, [](SmallNumeric &) { return false; }, large));
	};
	functions.Add(Packing(ScalarFunction("lbx_digits", {open, INT4, INT4}, open, RunDigits)));
	add_exact(
		"-", [](Wide digits) { return -digits; }, [](const OpenNumeric &value) { return value.Negated(); });
	add_exact(
		"+", [](Wide digits) { return digits; }, [](const OpenNumeric &value) { return value; });
	auto absolute = [](const OpenNumeric &value) { return value.is_negative ? value.Negated() : value; };
	for (auto name : {"abs", "@"}) {
		add_exact(
			name, [](Wide digits) { return Wide(Magnitude(digits)); }, absolute);
	}
	add("round", RoundToWhole<Rounding::HALF_AWAY_FROM_ZERO>,
	    [](const OpenNumeric &value) { return value.Rounded(0); });
	add("trunc", RoundToWhole<Rounding::TOWARD_ZERO>, [](const OpenNumeric &value) { return value.Cut(0); });
	add("floor", RoundToWhole<Rounding::DOWN>, [](const OpenNumeric &value) { return value.Floor(); });
	for (auto name : {"ceil", "ceiling"}) {
		add(name, RoundToWhole<Rounding::UP>,
		    [](const OpenNumeric &value) { return value.Negated().Floor().Negated(); });
	}
	auto sign = [](SmallNumeric &number) {
		number = {(number.digits > 0) - (number.digits < 0), 0};
		return true;
	};
	add("sign", sign, [](const OpenNumeric &value) {
		return value.kind == OpenNumeric::NOT_A_NUMBER ? value : OpenNumeric::Whole(value.Sign());
	});
	functions.Add(
		OfOne(OPEN_PREFIX + "trim_scale", DropZeros, [](const OpenNumeric &value) { return value.WithoutZeros(); }));
	add_called("sqrt", SquareRoot);
	add_called("exp", Exponential);
	add_called("ln", NaturalLogarithm);
	for (auto name : {"log", "log10"}) {
		add_called(name, [](const OpenNumeric &value) { return Logarithm(OpenNumeric::Whole(10), value); });
	}
	functions.Overload(Packing(ScalarFunction("round", {open, INT4}, open, RunPlaces<Rounding::HALF_AWAY_FROM_ZERO>)));
	functions.Overload(Packing(ScalarFunction("trunc", {open, INT4}, open, RunPlaces<Rounding::TOWARD_ZERO>)));
	auto scale_of = [](const OpenNumeric &value) {
		return value.IsFinite() ? std::optional<int32_t>(value.scale) : std::nullopt;
	};
	functions.Add(Each("lbx_open_scale", {open}, INT4, [](const Row &row) {
		auto text = row.Text(0);
		int32_t scale = text.size() - std::min(text.size() - 1, text.find('.')) - 1;
		return std::isdigit(text.back()) ? std::optional(scale) : std::nullopt;
	}));
	functions.Add(Each("lbx_open_min_scale", {open}, INT4,
	                   [scale_of](const Row &row) { return scale_of(Stored(row.Get<string_t>(0)).WithoutZeros()); }));
}

} // namespace lbx
