// Parts of a parsed tree that mean something else in PostgreSQL than what DuckDB's parser makes of the same text. Each function looks at one
// node, whose children were not visited yet, and changes it where needed.
#pragma once
#include "Plugins/DuckDBScan/engine.hpp"
#include "lbx_dialect.h"

#include "duckdb/parser/expression/function_expression.hpp"
#include "duckdb/parser/expression/subquery_expression.hpp"
#include "duckdb/parser/expression/type_expression.hpp"
#include "duckdb/parser/expression/window_expression.hpp"
#include "duckdb/parser/query_node/select_node.hpp"

namespace lbx {

using Tree = duckdb::unique_ptr<duckdb::ParsedExpression>;

// Thrown where planning a query would take minutes or all memory.
struct TooComplex : duckdb::InvalidInputException {
	explicit TooComplex(const string &reason = "the statement is nested too deep to be planned");
};
void RefuseRepetition(ClientContext &context, duckdb::QueryNode &node);

// f(expression), with the expression's alias.
Tree Wrapped(const char *function, Tree expression);
Tree Text(const string &text);
// The call of a function of that name, or null.
duckdb::FunctionExpression *CallOf(duckdb::ParsedExpression &expression, const char *name);
// A type as it was written; null for one that is known already.
const duckdb::TypeExpression *NamedType(const LogicalType &type);
// The text of a constant, or null.
const string *ConstantText(const duckdb::ParsedExpression &expression);

// Gives columns without a name PostgreSQL's, in a query and in those of its WITH and FROM.
void NameColumns(duckdb::QueryNode &node);
void ShapeAnchoredCalls(duckdb::SelectNode &node, ClientContext &context, vector<string> &hidden);
void ShapeHiddenTables(duckdb::QueryNode &node, ClientContext &context);
// Constants of dates, intervals, booleans and arrays as PostgreSQL reads them; lengths of varchar(n); numeric without a precision.
void ShapeCast(Tree &expression, lbx_day_order order);
// x::real of an exact number, once its children were visited.
void ShapeReal(duckdb::ParsedExpression &cast);
// An array keeps its dimensions through a cast, whatever number of them the type is written with. Once its children were visited.
void ShapeDimensions(Tree &expression);
// x = ANY (array): elements of a constant take the type of x, and an unknown array gives an unknown answer.
void ShapeAny(Tree &expression);
// The array of x = ANY (array); null for another subquery.
Tree *ArrayOf(duckdb::SubqueryExpression &subquery);
// The elements of ARRAY[…]; null for anything else.
vector<Tree> *ItemsOf(duckdb::ParsedExpression &expression);
// A type as it was written, bound if it is one of the engine's own.
LogicalType KnownType(const LogicalType &type);
// x IN (…) and x = ANY (…) with many constants become one call. Without `may_fold` a list that came as one constant
// gets its elements back.
void ShapeLongList(Tree &expression, bool may_fold);
// ShapeAny only for a constant in PostgreSQL's spelling, '{a,b}'.
void ShapeAnyOfBraces(Tree &expression);
// A cast to a numeric(p, s) that DuckDB's DECIMAL cannot hold; false for any other cast.
bool ShapeDigits(Tree &expression);
// In DuckDB's dialect: calls and casts that only PostgreSQL has.
void BorrowFromPostgres(Tree &expression);
// In DuckDB's dialect: NameColumns, for a query that cannot be bound without it, as ORDER BY count.
void NameColumnsIfWanted(ClientContext &context, duckdb::QueryNode &node);
// Whether it is a timestamp of seconds, milliseconds or nanoseconds.
bool HasOtherPrecision(const LogicalType &type);
// Lets such timestamps be compared with, and subtracted from, those with a time zone.
void AlignTimestamps(duckdb::QueryNode &node);
// (a, b) = (c, d) and its kin: part by part, so that NULL is unknown.
void ShapeRows(Tree &expression);
// (a, b) IN ((1, 2), (3, 4))
void ShapeRowList(Tree &expression);
// (a, b) = (SELECT x, y …) and its kin.
void ShapeRowQuery(Tree &expression);
// (a, b) IN (SELECT …) where false and unknown differ: the engine gives NULL as soon as any row has one, though it differs in another column.
void ShapeRowMembership(Tree &expression);
// Calls whose arguments PostgreSQL takes otherwise: VARIADIC, years before Christ, sets in arithmetic, rows of a table's type.
void ShapeArguments(duckdb::FunctionExpression &call, optional_ptr<ClientContext> context);
// Aggregates and window functions as the engine runs them, once their children were visited: streams have their own.
void ShapeOverRows(Tree &expression);
// (SELECT item FROM source WHERE condition)
Tree QueryOf(Tree item, duckdb::unique_ptr<duckdb::TableRef> source, Tree condition);
// ROW(a, b) IS NULL: each of them is.
void ShapeNullTest(Tree &expression);
// Where NULLs stand in an aggregate's ORDER BY, the order of DISTINCT, arguments of rows that FILTER leaves out, texts beside moments.
void ShapeCall(duckdb::FunctionExpression &call);
// x BETWEEN SYMMETRIC a AND b, in either dialect.
void ShapeSymmetric(Tree &expression);
void ShapeWindow(duckdb::WindowExpression &call);
// NULL is the largest value wherever PostgreSQL sorts.
void PlaceNulls(duckdb::vector<duckdb::OrderByNode> &orders);
// DISTINCT ON without ORDER BY gives its rows in the order of its keys, and programs count on it.
void ShapeDistinct(duckdb::QueryNode &node);
// x ~ p, which the rewriter writes as a match of the whole text.
void ShapeMatch(Tree &expression);
// -2147483648 is an integer: the engine's parser looks at the digits alone.
void ShapeNumber(Tree &expression);
// 1e3, and a number of more than 38 digits, are numeric: the engine's parser makes them double precision. `source` is the text that was parsed, or empty.
void ShapeExactNumber(Tree &expression, std::string_view source);
// Constants below each other, in VALUES and UNION, keep their scales: the engine would give all the largest.
void ShapeScales(duckdb::QueryNode &node);
// Items in which numbers of different scales may meet.
void ShapeOwnScales(duckdb::SelectNode &node);
// The same of what an aggregate or a window gathers.
void ShapeGatheredScales(duckdb::ParsedExpression &call);
// A parameter beside a number in arithmetic has that number's type.
void ShapeOperands(duckdb::FunctionExpression &call);
// Aggregates and windows that would compare the bytes of a numeric without a precision, once their children were visited.
void ShapeNumericOrder(Tree &expression);
// GROUP BY an expression with a subquery, of which the engine would give the key in the place of the value.
void ShapeGroups(duckdb::SelectNode &node);
// The first part of a recursive query gives its columns their types: a numeric there must have room for what later rounds compute.
void ShapeAnchor(duckdb::QueryNode &node);
// A client's numeric in a query over datasets: DuckDB's own DECIMAL.
void ShapeDecimalParameter(duckdb::ParsedExpression &expression);
// DuckDB's -0e0 becomes a cast of a text. As a constant it equals 0, and the binder computes equal aggregates once.
void ShapeNegativeZero(Tree &expression);
// x[i]: what it is depends on the type of x.
void ShapeSubscript(Tree &expression);
// x[a:b][c:d]: bounds do not count from the end, and each pair is about the next dimension.
void ShapeSlices(Tree &expression);
// (SELECT a + 1), which reads nothing: its expression, computed for each row.
bool ShapeScalar(Tree &expression, ClientContext &context);
// t, t IS NULL and t IS NOT NULL for a table t: NULL where an outer join has no row of it.
void ShapeWholeRows(duckdb::SelectNode &node);
// x IS NULL and x IS NOT NULL, where x may be a row: each of its fields is. Once its children were visited.
void ShapeFieldsTest(Tree &expression);
// generate_series in FROM, whose values have the type of its bounds.
void ShapeSeries(duckdb::unique_ptr<duckdb::TableRef> &ref);
// Begins the name of a column whose list has one element for each row, also where that is an array.
constexpr const char *LISTED_ROWS = "lbx_set_";
// A join with a set of rows made of the row beside it, unnest(t.a), so that they keep their order. The name of a column that it adds, or nothing.
string ShapeSet(duckdb::TableRef &join, idx_t number);
// The alias, or a table's name.
string NameOfRelation(const duckdb::TableRef &ref);
bool HasRelation(const duckdb::TableRef &from, const string &name);
// BETWEEN of rows, and (a, b) IN (SELECT …) as an operand.
void ShapeRowOperands(Tree &expression);
// The engine compares no rows with those of a query that reads an outer row.
void ShapeOuterMembership(Tree &expression);
void ShapeOuterWindows(duckdb::SelectNode &node);
// As far as names with their relation tell.
bool ReadsOuterRow(duckdb::QueryNode &node);
// SEARCH and CYCLE in a query's WITH, in either dialect.
void ShapeWalks(duckdb::QueryNode &node);
// LIMIT and OFFSET by a column of an outer query. `is_visited`: its expressions were.
void ShapeOuterLimit(duckdb::SelectNode &node, bool is_visited);
// LEFT JOIN with a condition that the engine has no plan for.
void ShapeOuterJoin(duckdb::TableRef &join, optional_ptr<ClientContext> context);
// current_date + generate_series(0, 6) is seven rows: to the engine the series is a list.
void ShapeSeriesValue(Tree &operand);
// (f(x)).* of a user's function: the engine would copy its subquery for each field, and cannot. The row becomes a relation beside FROM, which `hidden` gets.
void ShapeCalledFields(duckdb::SelectNode &node, ClientContext &context, vector<string> &hidden);
// A subquery, or the call of a macro that stands for one.
bool StandsForQuery(ClientContext &context, const duckdb::ParsedExpression &expression, idx_t depth = 0);
// Joins a lateral relation of these items to FROM.
void AddBeside(duckdb::SelectNode &node, vector<Tree> items, const string &name);
// Whether it has a function of several rows, outside of subqueries.
bool MakesRows(const duckdb::ParsedExpression &item);
// Such functions in GROUP BY, and inside each other. Once all expressions were visited.
void ShapeGroupedSets(duckdb::SelectNode &node, duckdb::optional_ptr<ClientContext> context);
// SELECT * leaves these columns out.
void HideColumns(duckdb::SelectNode &node, const vector<string> &names);
// unnest(a) in the list of a sorted query: the rows of one array stay together, in its order. Once all expressions were visited.
void ShapeSortedSets(duckdb::QueryNode &node, duckdb::optional_ptr<ClientContext> context);
// A macro casts its arguments, and a cast that changes nothing gives its place in the text to what it casts. Calls that may draw keep theirs inside a CASE.
void ShapeDrawnArguments(duckdb::FunctionExpression &call, ClientContext &context);
// The engine computes the bounds of a series in FROM while it plans. Those that may draw go into a subquery.
void ShapeDrawnBounds(duckdb::FunctionExpression &series, ClientContext &context);
// Whether a function gives several rows of one column.
bool IsSetFunction(const string &name);
// f(..) WITH ORDINALITY
void ShapeOrdinality(duckdb::unique_ptr<duckdb::TableRef> &ref);
bool HasColumns(const duckdb::ParsedExpression &expression);
// SELECT * over JOIN … USING (x) begins with x.
void ShapeStar(duckdb::SelectNode &node);

} // namespace lbx
