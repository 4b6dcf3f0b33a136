// +, -, *, / and % of numbers. The engine fits a constant to the type beside it, so that smallint + 1 overflows; in PostgreSQL 1 is an integer, and the
// wider type wins. A real beside any other number is double precision. The engine's functions do the work: it knows their bounds.
#include "../binding.hpp"
#include "open_type.hpp"

#include "duckdb/catalog/catalog.hpp"
#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"
#include "duckdb/common/types/decimal.hpp"
#include "duckdb/common/vector_operations/binary_executor.hpp"
#include "duckdb/planner/expression/bound_function_expression.hpp"

#include <cmath>

namespace lbx {

using namespace duckdb;

// In ascending order. A real and a number of another type are of the last one.
static constexpr LogicalTypeId TYPES[] = {LogicalTypeId::TINYINT, LogicalTypeId::SMALLINT, LogicalTypeId::INTEGER,
                                          LogicalTypeId::BIGINT,  LogicalTypeId::FLOAT,    LogicalTypeId::DOUBLE};
static constexpr int REAL = 4;
static constexpr int DOUBLE = 5;

// By operator, and by the place in TYPES. Every instance has the same.
using OfTypes = std::map<string, std::array<std::optional<ScalarFunction>, 6>>;

static OfTypes &Known() {
	static OfTypes known;
	return known;
}
static std::mutex known_lock;

static int RankOf(LogicalTypeId type) {
	auto found = std::find(std::begin(TYPES), std::end(TYPES), type);
	return found == std::end(TYPES) ? -1 : static_cast<int>(found - std::begin(TYPES));
}

// The optimizer moves the constants of (a + -1) + (5 + b) to the front, where a sum may overflow that nobody wrote. It knows such chains by their operator.
static void KeepBrackets(const string &name, Bound &operand) {
	if ((name != "+" && name != "*") || !operand->return_type.IsIntegral() || operand->GetExpressionClass() != ExpressionClass::BOUND_FUNCTION) {
		return;
	}
	auto &inner = operand->Cast<BoundFunctionExpression>();
	if (inner.function.name == name && inner.children.size() == 2 && !inner.IsFoldable()) {
		inner.function.name = name == "+" ? "add" : "multiply";
		inner.function.schema_name = DEFAULT_SCHEMA;
	}
}

static unique_ptr<FunctionData> BindNumbers(ClientContext &, ScalarFunction &function, vector<Bound> &arguments) {
	for (auto &argument : arguments) {
		KeepBrackets(function.name, argument);
	}
	int rank = 0;
	int least = DOUBLE;
	for (auto &argument : arguments) {
		auto &type = argument->return_type;
		auto own = type.id() == LogicalTypeId::DECIMAL || type.id() == LogicalTypeId::HUGEINT ? DOUBLE : RankOf(type.id());
		if (own < 0) {
			return nullptr; // a parameter, or a type of the engine's own
		}
		rank = std::max(rank, own);
		least = std::min(least, own);
	}
	rank = rank == REAL && least < REAL ? DOUBLE : rank;
	std::lock_guard<std::mutex> guard(known_lock);
	auto &wanted = Known()[function.name][rank];
	if (wanted) {
		// It watches for interrupts (expansion.cpp).
		auto watch = function.GetBindExpressionCallback();
		Become(function, *wanted);
		function.SetBindExpressionCallback(watch);
	}
	return nullptr;
}

// The engine's own product of decimals: exact, with the digits of both sides behind the point. The same for every instance.
static std::atomic<bind_scalar_function_t> engine_product{nullptr};

// Beside a constant NULL the engine would not bind such a function at all, and its result would have no type.
template <char OPERATOR>
static void AddDecimal(Functions &functions, ScalarFunction function) {
	static const auto bind = function.GetBindCallback();
	function.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	function.SetBindCallback([](ClientContext &context, ScalarFunction &function, vector<Bound> &arguments) {
		function.SetNullHandling(FunctionNullHandling::DEFAULT_NULL_HANDLING);
		for (auto &argument : arguments) {
			argument = argument->return_type.id() == LogicalTypeId::SQLNULL ? CastTo(context, std::move(argument), INT4) : std::move(argument);
		}
		return bind(context, function, arguments);
	});
	functions.Replace(function);
}

static unique_ptr<FunctionData> BindProduct(ClientContext &context, ScalarFunction &function, vector<Bound> &arguments) {
	int width = 0;
	int widest = 0;
	int scale = 0;
	for (auto &argument : arguments) {
		uint8_t own_width = 0;
		uint8_t own_scale = 0;
		if (argument->return_type.GetDecimalProperties(own_width, own_scale)) {
			width += own_width;
			widest = std::max<int>(widest, own_width);
			scale += own_scale;
		}
	}
	// The engine keeps a product in the 64 or 128 bits of its sides, and fails beyond them. That is fast, and enough where many digits are left before
	// the point. Rows that are found by key follow the same rule (ScalarBinder).
	bool is_constant = arguments[0]->IsFoldable() && arguments[1]->IsFoldable();
	if (width > NUMERIC_DIGITS && (NUMERIC_DIGITS - scale < 20 || is_constant)) {
		return BindOpenOperator(context, function, arguments);
	}
	if (width > Decimal::MAX_WIDTH_INT64 && widest <= Decimal::MAX_WIDTH_INT64 && (Decimal::MAX_WIDTH_INT64 - scale < 12 || is_constant)) {
		auto wide = LogicalType::DECIMAL(Decimal::MAX_WIDTH_INT64 + 1, ScaleOf(arguments[0]->return_type));
		arguments[0] = CastTo(context, std::move(arguments[0]), wide);
	}
	return engine_product.load()(context, function, arguments);
}

namespace {

struct Sum {
	template <class A, class B, class R>
	static R Operation(A left, B right) {
		return left + right;
	}
};
struct Difference {
	template <class A, class B, class R>
	static R Operation(A left, B right) {
		return left - right;
	}
};
struct Product {
	template <class A, class B, class R>
	static R Operation(A left, B right) {
		return left * right;
	}
};

// All results are made first, in a loop without branches, and looked at together: infinity out of finite numbers is an overflow,
// and a product of 0 out of others an underflow.
template <class T, class OP>
void RunFloat(DataChunk &input, ExpressionState &, Vector &result) {
	auto count = input.size();
	BinaryExecutor::ExecuteStandard<T, T, T, OP>(input.data[0], input.data[1], result, count);
	bool is_constant = result.GetVectorType() == VectorType::CONSTANT_VECTOR;
	auto values = FlatVector::GetData<T>(result);
	constexpr bool IS_PRODUCT = std::is_same_v<OP, Product>;
	bool is_plain = true;
	for (idx_t i = 0; i < (is_constant ? 1 : count); i++) {
		is_plain &= (std::abs(values[i]) <= std::numeric_limits<T>::max()) & (!IS_PRODUCT || values[i] != 0);
	}
	if (is_plain) {
		return;
	}
	UnifiedVectorFormat formats[2];
	input.data[0].ToUnifiedFormat(count, formats[0]);
	input.data[1].ToUnifiedFormat(count, formats[1]);
	for (idx_t i = 0; i < (is_constant ? 1 : count); i++) {
		bool has_failed = std::isinf(values[i]) || (IS_PRODUCT && values[i] == 0);
		for (idx_t side = 0; side < 2 && has_failed; side++) {
			auto place = formats[side].sel->get_index(i);
			auto operand = formats[side].validity.RowIsValid(place) ? UnifiedVectorFormat::GetData<T>(formats[side])[place] : T(0);
			has_failed = std::isfinite(operand) && operand != 0;
		}
		if (has_failed) {
			Fail(failures::OUT_OF_RANGE, "22003", values[i] == 0 ? "value out of range: underflow" : "value out of range: overflow");
		}
	}
}

template <class T, class OP>
void AddFloat(Functions &functions, const char *name, const LogicalType &type) {
	ScalarFunction function(name, {type, type}, type, RunFloat<T, OP>);
	function.SetFallible();
	AddNumeric(functions, std::move(function));
}

template <class OP>
void AddFloats(Functions &functions, const char *name) {
	AddFloat<float, OP>(functions, name, LogicalType::FLOAT);
	AddFloat<double, OP>(functions, name, LogicalType::DOUBLE);
}

} // namespace

void AddNumeric(Functions &functions, ScalarFunction function, bool is_alone) {
	auto rank = function.arguments.size() == 2 && function.arguments[0] == function.arguments[1] ? RankOf(function.arguments[0].id()) : -1;
	if (rank >= 0) {
		std::lock_guard<std::mutex> guard(known_lock);
		Known()[function.name][rank] = function;
		function.SetBindCallback(BindNumbers);
	}
	if (is_alone) {
		functions.Add(function);
	} else {
		functions.Replace(function);
	}
}

// lbx_operate(a, b, operator) where a or b is a parameter. It is a number of the other side's type, a factor beside an interval, and an interval
// that is added to a moment. The engine would leave it open, or give it the digits of the column beside it.
static Bound BindOperands(FunctionBindExpressionInput &input) {
	auto &sides = input.children;
	auto name = KnownText(input.context, *sides[2]).value_or("");
	sides.pop_back();
	for (idx_t i = 0; i < 2; i++) {
		auto type = sides[1 - i]->return_type;
		if (type.id() == LogicalTypeId::DECIMAL || type.id() == LogicalTypeId::HUGEINT) {
			type = OpenType();
		} else if (type.id() == LogicalTypeId::INTERVAL) {
			type = name == "+" || name == "-" ? type : LogicalType(LogicalType::DOUBLE);
		} else if (name == "+" && (type.id() == LogicalTypeId::TIMESTAMP || type.id() == LogicalTypeId::TIMESTAMP_TZ)) {
			type = LogicalType::INTERVAL;
		} else if (!type.IsNumeric() && !IsOpen(type)) {
			continue;
		}
		if (sides[i]->return_type.id() == LogicalTypeId::UNKNOWN) {
			sides[i] = CastTo(input.context, std::move(sides[i]), type);
		}
	}
	return OwnCall(input.context, name, std::move(sides));
}

ScalarFunction WithinCalendar(ScalarFunction function) {
	static constexpr int64_t FIRST_MICROS = -210'866'803'200'000'000;
	function.SetFunctionCallback([inner = function.GetFunctionCallback()](DataChunk &input, ExpressionState &state, Vector &result) {
		bool is_interval = result.GetType().id() == LogicalTypeId::INTERVAL;
		bool has_failed = false;
		try {
			inner(input, state, result);
		} catch (const OutOfRangeException &) {
			has_failed = true;
		}
		UnifiedVectorFormat format;
		result.ToUnifiedFormat(input.size(), format);
		for (idx_t row = 0; row < input.size() && !is_interval && !has_failed; row++) {
			auto place = format.sel->get_index(row);
			auto moment = UnifiedVectorFormat::GetData<timestamp_t>(format)[place];
			has_failed = format.validity.RowIsValid(place) && moment.value < FIRST_MICROS && Timestamp::IsFinite(moment);
		}
		if (has_failed) {
			Fail(failures::OUT_OF_RANGE, "22008", is_interval ? "interval out of range" : "timestamp out of range");
		}
	});
	return function;
}

void AddArithmetic(ClientContext &context, Functions &functions) {
	functions.Add(Planned("lbx_operate", 3, BindOperands));
	for (auto name : {"+", "-", "*"}) {
		auto entry = Catalog::GetEntry(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, EntryLookupInfo(CatalogType::SCALAR_FUNCTION_ENTRY, name),
		                               OnEntryNotFound::THROW_EXCEPTION);
		for (auto &function : entry->Cast<ScalarFunctionCatalogEntry>().functions.functions) {
			auto &types = function.arguments;
			if (types.size() == 2 && types[0] == types[1] && types[0].IsIntegral() && RankOf(types[0].id()) >= 0) {
				AddNumeric(functions, function);
			}
			auto result = function.GetReturnType().id();
			auto takes = [&](const LogicalType &type) { return std::count(types.begin(), types.end(), type) > 0; };
			bool is_of_calendar = result == LogicalTypeId::INTERVAL || result == LogicalTypeId::TIMESTAMP;
			if (is_of_calendar && takes(LogicalType::INTERVAL) && !takes(LogicalType::DOUBLE) && !takes(INT8)) {
				functions.Replace(WithinCalendar(function));
			}
			if (types.size() != 2 || types[0].id() != LogicalTypeId::DECIMAL || types[1].id() != LogicalTypeId::DECIMAL) {
				continue;
			}
			if (name[0] != '*') {
				(name[0] == '+' ? AddDecimal<'+'> : AddDecimal<'-'>)(functions, function);
			} else {
				auto product = function;
				engine_product = product.GetBindCallback();
				product.SetBindCallback(BindProduct);
				AddDecimal<'*'>(functions, product);
			}
		}
	}
	AddFloats<Sum>(functions, "+");
	AddFloats<Difference>(functions, "-");
	AddFloats<Product>(functions, "*");
	functions.Replace(ScalarFunction("-", {LogicalType::DATE, LogicalType::DATE}, INT4, [](DataChunk &input, ExpressionState &, Vector &result) {
		BinaryExecutor::Execute<date_t, date_t, int32_t>(input.data[0], input.data[1], result, input.size(), [](date_t left, date_t right) {
			if (!Date::IsFinite(left) || !Date::IsFinite(right)) {
				Fail(failures::OUT_OF_RANGE, "22008", "cannot subtract infinite dates");
			}
			return left.days - right.days;
		});
	}));
}

} // namespace lbx
