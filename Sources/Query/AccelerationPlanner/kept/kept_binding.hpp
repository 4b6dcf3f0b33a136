// What parsing, the dialect and DuckDB's binder have made of one statement, for others that differ from it in literals
// (docs/adr/0049). Those get a copy with their own values. Row policies, stored subqueries, rules and fast paths come
// after that, so they see each statement as if it had been bound.
//
// A literal is variable, and may have another value, only if none of the skipped steps can have read it:
//
// - as it is written, and wherever the plan has it, it is compared with something that is no constant, with at most
//   casts in between;
// - its size cannot have chosen the comparison's type, as it does beside a smallint;
// - it is in a condition, and not in a select item, an aggregate or a key. The binder computes equal ones of those
//   once, also if one is in a function's body, and names columns after their text;
// - all of this holds for each compared constant with its value.
//
// All other literals must be the same.
#pragma once
#include "Query/AccelerationBasics/plan/plan_walks.hpp"
#include "SQL/DuckDBPostgres/preparation.hpp"
#include "text_shape.hpp"

#include "duckdb/parser/statement/select_statement.hpp"

namespace lbx {

class KeptBinding {
public:
	// `settings` are those that binding reads.
	KeptBinding(string settings, TextShape text) : settings(std::move(settings)), text(std::move(text)) {}

	// Whether a plan, just bound, depends on nothing that is not checked before its reuse.
	static bool Suits(duckdb::Binder &binder, duckdb::LogicalOperator &plan);

	// These three follow the first statement. The first gives its literals positions that identify them.
	void MarkLiterals(duckdb::QueryNode &parsed);
	void KeepTree(duckdb::QueryNode &translated, bool is_postgres, CautiousReading reading);
	// It takes the plan. `asked` are the names whose privileges are checked.
	void KeepPlan(duckdb::Binder &binder, duckdb::BoundStatement &statement, vector<std::pair<string, string>> asked);

	// Whether the statement means the same but for variable literals, under the connection's policies.
	bool Fits(ClientContext &context, const string &settings, const TextShape &other) const;
	// That statement's translated tree. Null if the dialect would have respelled one of its literals.
	unique_ptr<duckdb::QueryNode> TreeOf(ClientContext &context, const TextShape &other) const;
	// Makes `statement` what binding that text would give, and notes what the binder would have noted. False, with
	// nothing changed, if a definition is another one by now.
	bool Restore(duckdb::Binder &binder, const TextShape &other, duckdb::BoundStatement &statement) const;

	bool is_postgres = false;
	CautiousReading reading;

private:
	// Sets the position that the expression has in the other text. Returns the value that it has there, if that
	// differs.
	std::optional<duckdb::Value> MoveTo(const TextShape &other, duckdb::BaseExpression &expression) const;
	void FindVariableLiterals();

	const string settings;
	const TextShape text;
	// By the index of each literal.
	vector<bool> is_variable;
	// Until the plan is kept: the compared constants of the parsed tree, each with its marked position if it is a
	// literal.
	vector<std::pair<duckdb::Value, duckdb::optional_idx>> constants;
	std::set<idx_t> fixed_literals;

	unique_ptr<duckdb::QueryNode> tree;
	LogicalPlan plan;
	vector<string> names;
	vector<LogicalType> types;
	idx_t table_count = 0;
	duckdb::StatementProperties properties;

	Dependencies dependencies;
	// It changes with users' functions and types.
	duckdb::optional_idx system_version;
	string view_policies;
	vector<std::pair<string, string>> asked_names;
};

} // namespace lbx
