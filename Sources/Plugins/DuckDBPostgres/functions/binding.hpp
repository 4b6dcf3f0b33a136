// What functions are replaced by while a statement is planned, once the types of their arguments are known.
#pragma once
#include "functions.hpp"

#include "duckdb/planner/expression.hpp"

#include <optional>

namespace lbx {

using Bound = duckdb::unique_ptr<duckdb::Expression>;

// The text of a constant; nothing for NULL and for what varies.
std::optional<string> KnownText(ClientContext &context, const duckdb::Expression &expression);
// A call of the engine's own function, or of one in pg_catalog.
Bound EngineCall(ClientContext &context, const string &name, vector<Bound> children);
Bound OwnCall(ClientContext &context, const string &name, vector<Bound> children);
Bound CastTo(ClientContext &context, Bound expression, const LogicalType &type);
Bound BoundText(const string &text);
// A function of so many arguments of any types that has no body: `replace` makes what stands in its place.
ScalarFunction Planned(const string &name, idx_t count, duckdb::function_bind_expression_t replace);
// A function that gives its argument as it is: later steps know the value by its name.
ScalarFunction Marker(const char *name);
// The same for plans that may be copied, or sent to a shard.
ScalarFunction PortableMarker(const char *name);
// A function with a bind callback refuses to be serialized, so that the optimizer does not copy its calls. This lets a
// stage have them nevertheless: its holder binds each anew to arguments of the types that the call takes, or of its
// GivenTypes. The callback must depend on those alone.
ScalarFunction ReboundInStages(ScalarFunction function);
// Bind data: the types that a call's arguments had before they were cast.
struct GivenTypes final : duckdb::FunctionData {
	explicit GivenTypes(vector<LogicalType> types) : types(std::move(types)) {}
	unique_ptr<duckdb::FunctionData> Copy() const override { return duckdb::make_uniq<GivenTypes>(types); }
	bool Equals(const duckdb::FunctionData &other) const override {
		auto given = dynamic_cast<const GivenTypes *>(&other);
		return given && given->types == types;
	}

	const vector<LogicalType> types;
};
// While one lives, what its thread serializes is part of a stage.
struct StageSerialization {
	StageSerialization();
	StageSerialization(const StageSerialization &) = delete;
	~StageSerialization();
};
// Puts another function in the place of the one that is being bound. The optimizer copies parts of plans by the names of their functions: one that had
// lost its schema would come back as the engine's own.
template <class FUNCTION>
void Become(FUNCTION &function, FUNCTION other) {
	other.catalog_name = function.catalog_name;
	other.schema_name = function.schema_name;
	other.name = function.name;
	function = std::move(other);
}
// What the engine has cast to the type of the values beside it; the value itself where it has not, or where the text has the cast.
Bound &Uncast(Bound &value);
// Gives the rows of a plan a further column, their number.
duckdb::ColumnBinding NumberRows(duckdb::Binder &binder, unique_ptr<duckdb::LogicalOperator> &rows);
// Sorts by such a number what array_agg and string_agg get, unless they have an order of their own.
void LineUp(duckdb::BoundAggregateExpression &call, const std::function<duckdb::ColumnBinding()> &number);
// Puts a sorted item of WITH in the place of its only reader, so that its order counts there.
void InlineSortedItems(unique_ptr<duckdb::LogicalOperator> &plan);
// Whether it has values that are equal and not alike, as 1.0 and 1.00.
bool HasUnlikeEquals(const LogicalType &type);
// Makes a plan compare such values by their keys where the engine would not (missed_keys.cpp).
void UseKeys(duckdb::Binder &binder, duckdb::LogicalOperator &plan);
bool IsCallOf(const duckdb::Expression &expression, const char *name);

template <class... T>
vector<Bound> Arguments(T... expressions) {
	vector<Bound> all;
	(all.push_back(std::move(expressions)), ...);
	return all;
}

} // namespace lbx
