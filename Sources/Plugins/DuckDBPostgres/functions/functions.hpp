// How the functions of pg_catalog are written: each file has one `Add…` that puts its functions into a `Functions`.
#pragma once
#include "Plugins/DuckDBScan/engine.hpp"

#include "duckdb/function/aggregate_function.hpp"
#include "duckdb/function/function_set.hpp"
#include "duckdb/function/scalar_function.hpp"
#include "duckdb/parser/parsed_data/create_type_info.hpp"

#include <map>

namespace lbx {

using duckdb::AggregateFunction;
using duckdb::ExpressionState;
using duckdb::LogicalTypeId;
using duckdb::ScalarFunction;

// Types by PostgreSQL's names.
inline const LogicalType TEXT = LogicalType::VARCHAR;
inline const LogicalType TEXTS = LogicalType::LIST(LogicalType::VARCHAR);
inline const LogicalType INT4 = LogicalType::INTEGER;
inline const LogicalType INT8 = LogicalType::BIGINT;

// A type of ours, held as one of the engine's.
inline LogicalType Aliased(LogicalTypeId id, const char *name) {
	LogicalType type(id);
	type.SetAlias(name);
	return type;
}

// What is put into the catalog in the end: functions by name, and macros.
class Functions {
public:
	void Add(ScalarFunction function);
	void Add(AggregateFunction function);
	// Of another meaning in PostgreSQL than DuckDB's of the same name, whose other overloads it keeps.
	void Replace(ScalarFunction function);
	void Replace(AggregateFunction function);
	// Beside DuckDB's of the same name, in both dialects: for types of ours.
	void Overload(ScalarFunction function);
	void Overload(AggregateFunction function);
	// In the place of a function that the engine itself calls.
	void ReplaceInMain(ScalarFunction function);
	// "name(a, b) AS expression"; several bodies of one name are overloads.
	void Macro(string definition);

	void Install(ClientContext &context, duckdb::Catalog &catalog);

private:
	std::map<string, duckdb::ScalarFunctionSet> scalars;
	std::map<string, duckdb::AggregateFunctionSet> aggregates;
	std::map<string, bool> keeps;
	std::map<string, duckdb::ScalarFunctionSet> scalar_overloads;
	std::map<string, duckdb::AggregateFunctionSet> aggregate_overloads;
	vector<ScalarFunction> engine;
	vector<string> macros;
};

void AddOpenCasts(ClientContext &context);
void AddOpenKeys(ClientContext &context, Functions &functions);
void AddTrigrams(Functions &functions);
void AddTerms(Functions &functions);
void AddAngles(Functions &functions);
void AddDigests(Functions &functions);
void AddMoments(ClientContext &context, Functions &functions);
void AddFields(Functions &functions);
void AddTimeBuckets(Functions &functions);
void AddBins(Functions &functions);
void AddLeniencies(Functions &functions);
void AddRowPolicies(Functions &functions);
void AddRounding(ClientContext &context, Functions &functions);
void AddBytes(Functions &functions);
void AddBits(Functions &functions);
void AddHashes(Functions &functions);
void AddOpenOperators(Functions &functions);
void AddOpenFunctions(Functions &functions);
void AddOwnScales(Functions &functions);
void AddOpenCalls(Functions &functions);
void AddOpenAggregates(Functions &functions);
void AddJsonPath(Functions &functions);
void AddConstants(Functions &functions);
void AddValues(Functions &functions);
void AddArithmetic(ClientContext &context, Functions &functions);
// f(T, T) of numbers, whose type is PostgreSQL's: see arithmetic.cpp. `is_alone`: none of the engine's overloads stay beside it.
void AddNumeric(Functions &functions, ScalarFunction function, bool is_alone = false);
// Arithmetic with intervals has its own SQLSTATE, and PostgreSQL's timestamps begin in 4714 BC.
ScalarFunction WithinCalendar(ScalarFunction function);
void AddDivision(Functions &functions);
void AddNetworks(ClientContext &context, Functions &functions);
void AddHstore(ClientContext &context, Functions &functions);
void AddCitext(ClientContext &context, Functions &functions);
// min and max of a type of texts that has an order of its own.
void AddExtremes(Functions &functions, const LogicalType &type);
void AddRangeTypes(ClientContext &context, Functions &functions);
void AddRanges(ClientContext &context, Functions &functions);
void AddVariance(Functions &functions);
void AddRegressions(Functions &functions);
void AddOrders(ClientContext &context, Functions &functions);
void AddSeries(Functions &functions);
void AddSubscripts(Functions &functions);
void AddIntervalFields(Functions &functions);
void AddWholeRows(Functions &functions);
void AddNumbers(Functions &functions);
void AddNumberCasts(ClientContext &context);
void AddAggregates(Functions &functions);
void AddSearch(ClientContext &context, Functions &functions);
void AddText(ClientContext &context, Functions &functions);
void AddUnicode(Functions &functions);
void AddPatterns(Functions &functions);
void AddDates(Functions &functions);
void AddIntervalChoices(Functions &functions);
void AddTruncation(ClientContext &context, Functions &functions);
void AddMomentCasts(ClientContext &context);
void AddLongLists(Functions &functions);
void AddJsonPaths(Functions &functions);
void AddJsonRecords(Functions &functions);
void AddJsonb(Functions &functions);
void AddJsonbType(ClientContext &context, duckdb::Catalog &catalog);
void AddByteaCast(ClientContext &context);
void AddReadings(ClientContext &context);
void AddArrays(ClientContext &context, Functions &functions);
void AddType(ClientContext &context, duckdb::Catalog &catalog, const string &name, const LogicalType &type, duckdb::bind_logical_type_function_t bind = nullptr);
void AddTypes(ClientContext &context, duckdb::Catalog &catalog);
void AddConcatenation(ClientContext &context, Functions &functions);

// Ends the statement with an SQLSTATE of PostgreSQL's. `code` is one of Base's error codes; a hint stands on a line of its own.
[[noreturn]] void Fail(const char *code, const char *state, const string &message);

namespace failures {
constexpr const char *INVALID_OPTION = "LBX-1009";
constexpr const char *INVALID_VALUE = "LBX-2001";
constexpr const char *OUT_OF_RANGE = "LBX-2003";
constexpr const char *DIVISION_BY_ZERO = "LBX-2004";
} // namespace failures

[[noreturn]] void FailDivision();
[[noreturn]] void FailRange(const string &type);

} // namespace lbx
