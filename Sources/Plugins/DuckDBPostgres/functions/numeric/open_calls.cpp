// Which function a name means beside a numeric without a precision. The engine chooses among overloads by the cost of casts, and takes parameters without a
// type for free; a function of ours beside its own would make it ask for their types. So each name gets one function that takes anything, at a cost
// that lets every other go first, and is replaced once the types are known.
#include "../../dialect.hpp"
#include "open_type.hpp"
#include "../rows.hpp"

#include "duckdb/catalog/catalog.hpp"
#include "duckdb/catalog/catalog_entry/aggregate_function_catalog_entry.hpp"
#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"
#include "duckdb/common/exception/binder_exception.hpp"
#include "duckdb/function/function_binder.hpp"
#include "duckdb/planner/expression/bound_function_expression.hpp"

namespace lbx {

using namespace duckdb;

// Behind all others; and before a cast of a decimal to double precision, for functions that PostgreSQL computes of any numeric exactly.
static constexpr idx_t LAST = 100000;
static constexpr idx_t BEFORE_FLOATING = 50;

namespace {

struct CalledName final : public FunctionData {
	explicit CalledName(string name) : name(std::move(name)) {}
	unique_ptr<FunctionData> Copy() const override { return make_uniq<CalledName>(name); }
	bool Equals(const FunctionData &other) const override { return name == other.Cast<CalledName>().name; }
	const string name;
};

bool IsFloating(const LogicalType &type) {
	return type.id() == LogicalTypeId::DOUBLE || type.id() == LogicalTypeId::FLOAT;
}

// Whether numerics have a function of the name with so many arguments.
bool IsComputed(ClientContext &context, const string &name, idx_t count) {
	auto entry =
		Catalog::GetEntry(context, SYSTEM_CATALOG, "pg_catalog", EntryLookupInfo(CatalogType::SCALAR_FUNCTION_ENTRY, OPEN_PREFIX + name), OnEntryNotFound::RETURN_NULL);
	if (!entry) {
		return false;
	}
	auto &all = entry->Cast<ScalarFunctionCatalogEntry>().functions.functions;
	return std::any_of(all.begin(), all.end(), [&](const ScalarFunction &function) { return function.arguments.size() == count; });
}

unique_ptr<FunctionData> BindCall(ClientContext &context, ScalarFunction &function, vector<Bound> &arguments) {
	bool is_exact = AnyType::GetCastScore(function.varargs) == BEFORE_FLOATING;
	bool has_numeric = false;
	bool is_floating = false;
	bool fits = arguments.size() <= 2;
	vector<LogicalType> types;
	for (auto &argument : arguments) {
		auto &type = argument->return_type;
		auto id = type.id();
		types.push_back(type);
		has_numeric = has_numeric || IsOpen(type) || id == LogicalTypeId::DECIMAL || id == LogicalTypeId::HUGEINT;
		is_floating = is_floating || IsFloating(type) || id == LogicalTypeId::INTERVAL;
		bool is_constant = id == LogicalTypeId::SQLNULL || id == LogicalTypeId::UNKNOWN || (id == LogicalTypeId::VARCHAR && !type.HasAlias() && argument->IsFoldable());
		fits = fits && (type.IsNumeric() || IsOpen(type) || is_constant || id == LogicalTypeId::INTERVAL);
	}
	bool is_open = has_numeric && !is_floating && IsComputed(context, function.name, arguments.size());
	function.arguments.clear();
	for (auto &type : types) {
		function.arguments.push_back(type.id() == LogicalTypeId::INTERVAL ? type : is_open ? OpenType() : LogicalType(LogicalType::DOUBLE));
	}
	// With the same types the call would come here again.
	if (!fits || (!has_numeric && !is_exact) || (!is_open && function.arguments == types)) {
		throw BinderException::NoMatchingFunction(string(), string(), function.name, types, vector<string>());
	}
	return make_uniq<CalledName>(function.name);
}

Bound Called(FunctionBindExpressionInput &input) {
	auto &name = input.bind_data->Cast<CalledName>().name;
	if (IsOpen(input.children[0]->return_type)) {
		return OwnCall(input.context, OPEN_PREFIX + name, std::move(input.children));
	}
	return IsPostgresFunction(name) ? OwnCall(input.context, name, std::move(input.children)) : EngineCall(input.context, name, std::move(input.children));
}

ScalarFunction CallOf(const string &name, idx_t cost) {
	auto anything = LogicalType::ANY_PARAMS(LogicalType::ANY, cost);
	ScalarFunction function(name, {anything}, OpenType(), nullptr, BindCall);
	function.varargs = anything;
	function.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	function.SetBindExpressionCallback(Called);
	return function;
}

// Stand in for the engine's greatest and least, which would compare bytes (keyed_plans.cpp).
template <bool IS_GREATEST>
void AddExtreme(Functions &functions, const string &name) {
	auto open = OpenType();
	auto computed = EachWithNull((OPEN_PREFIX + name).c_str(), {open}, open, [](const Row &row) {
		std::optional<string> found;
		for (idx_t i = 0; i < row.Count(); i++) {
			if (!row.IsNull(i) && (!found || CompareOpen(row.Get<string_t>(i), string_t(*found)) * (IS_GREATEST ? 1 : -1) > 0)) {
				found = row.Copy(i);
			}
		}
		return found;
	});
	computed.varargs = open;
	functions.Add(computed);
}

// Aggregates that would compare a numeric's bytes take it as double precision. What arg_max and its kin
// give back stays what it is.
unique_ptr<FunctionData> BindAsFloating(ClientContext &context, AggregateFunction &function, vector<Bound> &arguments) {
	auto name = function.name;
	bool is_choice = StringUtil::StartsWith(name, "arg") || StringUtil::EndsWith(name, "_by");
	vector<LogicalType> types;
	for (idx_t i = 0; i < arguments.size(); i++) {
		if (IsOpen(arguments[i]->return_type) && (i > 0 || !is_choice)) {
			arguments[i] = CastTo(context, std::move(arguments[i]), LogicalType::DOUBLE);
		}
		types.push_back(arguments[i]->return_type);
	}
	auto entry =
		Catalog::GetEntry(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, EntryLookupInfo(CatalogType::AGGREGATE_FUNCTION_ENTRY, name), OnEntryNotFound::THROW_EXCEPTION);
	AggregateFunctionSet set(name);
	for (auto &other : entry->Cast<AggregateFunctionCatalogEntry>().functions.functions) {
		if (other.GetBindCallback() != BindAsFloating) {
			set.AddFunction(other);
		}
	}
	ErrorData error;
	auto best = FunctionBinder(context).BindFunction(name, set, types, error);
	if (!best.IsValid()) {
		error.Throw();
	}
	function = set.GetFunctionByOffset(best.GetIndex());
	return function.HasBindCallback() ? function.GetBindCallback()(context, function, arguments) : nullptr;
}

void AddFloating(Functions &functions, const char *name, vector<LogicalType> arguments) {
	AggregateFunction function(std::move(arguments), LogicalType::DOUBLE, nullptr, nullptr, nullptr, nullptr, nullptr, FunctionNullHandling::DEFAULT_NULL_HANDLING,
	                           nullptr, BindAsFloating);
	function.name = name;
	functions.Overload(function);
}

} // namespace

void AddOpenCalls(Functions &functions) {
	auto open = OpenType();
	for (auto name : {"+", "-", "*", "/", "%", "mod", "div", "gcd", "lcm"}) {
		functions.Overload(CallOf(name, LAST));
	}
	for (auto name : {"power", "pow", "^", "**", "log", "log10", "sqrt", "exp", "ln"}) {
		functions.Replace(CallOf(name, BEFORE_FLOATING));
	}
	AddExtreme<true>(functions, "greatest");
	AddExtreme<false>(functions, "least");
	for (auto name : {"median", "mad", "quantile", "quantile_cont", "quantile_disc", "approx_quantile"}) {
		AddFloating(functions, name, {open});
		AddFloating(functions, name, {open, LogicalType::ANY});
	}
	for (auto name : {"arg_min", "arg_max", "min_by", "max_by", "argmin", "argmax"}) {
		AddFloating(functions, name, {LogicalType::ANY, open});
	}
}

} // namespace lbx
