// What parsing, the dialect and DuckDB's binder have made of one statement, for others that differ from it in values
// (ADR 0053). Those get a copy with their own. Row policies, stored subqueries, rules and fast paths come after
// that, so they see each statement as if it had been bound.
//
// A binding is made while a text without parameters is prepared, and then its literals can vary. Or it is made when a
// prepared statement is bound for a run, and then its parameters can. Such a value is variable only if none of the
// skipped steps can have read it:
//
// - as it is written, and wherever the plan has it, it is compared with something that is no constant, with at most
//   casts in between;
// - its size cannot have chosen the comparison's type, as it does beside a smallint;
// - it is in a condition, and not in a select item, an aggregate or a key. The binder computes equal ones of those
//   once, also if one is in a function's body, and names columns after their text;
// - all of this holds for each compared constant with its value.
//
// All other values must be the same. A list may have another length if its items are variable, and are used nowhere but
// as all the items of an IN.
#pragma once
#include "Plugins/AccelerationBasics/plan/plan_walks.hpp"
#include "Plugins/DuckDBPostgres/preparation.hpp"
#include "shaped_text.hpp"

#include "duckdb/parser/statement/select_statement.hpp"

namespace lbx {

class KeptBinding {
public:
	// `settings` are those that binding reads.
	KeptBinding(string settings, ShapedText text) : settings(std::move(settings)), text(std::move(text)) {}

	// Whether a plan, just bound, depends on nothing that is not checked before its reuse.
	static bool Suits(duckdb::Binder &binder, duckdb::LogicalOperator &plan);
	// Makes the calls of the clock what they are unless BindLateClock hides them. False if hiding may
	// have changed the binding.
	static bool RevealClock(duckdb::Binder &binder, duckdb::LogicalOperator &plan);

	// These follow the first statement. Marks are positions that identify its values.
	void MarkLiterals(duckdb::QueryNode &parsed);
	void KeepTree(duckdb::QueryNode &translated, bool is_postgres, CautiousReading reading);
	// In the place of those two. The tree must be bound with `values` as this leaves them.
	void MarkParameters(duckdb::QueryNode &translated, ParameterValues &values);
	// It takes the plan. `asked` are the names whose privileges are checked.
	void KeepPlan(duckdb::Binder &binder, duckdb::BoundStatement &statement, vector<std::pair<string, string>> asked);

	// Whether the statement means the same but for variable values, under the connection's policies.
	bool Fits(ClientContext &context, const string &settings, const ShapedText &other) const;
	bool HasTree() const { return tree != nullptr; }
	// That statement's translated tree. Null if the dialect would have respelled one of its literals.
	unique_ptr<duckdb::QueryNode> TreeOf(ClientContext &context, const ShapedText &other) const;
	// Makes `statement` what binding that text would give, and notes what the binder would have noted. False, with
	// nothing changed, if a definition is another one by now.
	bool Restore(duckdb::Binder &binder, const ShapedText &other, duckdb::BoundStatement &statement) const;

	bool is_postgres = false;
	CautiousReading reading;

private:
	// A parameter, or a cast around one. The binder leaves out a cast that changes nothing, and gives its operand that
	// position.
	struct ParameterMark {
		idx_t place;
		duckdb::optional_idx position;
	};

	void Mark(duckdb::QueryNode &query,
	          const std::function<std::optional<idx_t>(duckdb::ParsedExpression &)> &place_of);
	void MarkParameterPart(duckdb::BaseExpression &part, idx_t place);
	idx_t PlaceOfMark(idx_t mark) const;
	// The place of the value that it stands for, by its mark.
	std::optional<idx_t> PlaceOf(const duckdb::BaseExpression &expression) const;
	// Returns their places.
	std::set<idx_t> MarkTypedConstants();
	void FindVariableValues();
	void FindResizableLists();
	// The hole of the list, if this is an IN with exactly its items.
	template <class EXPRESSION>
	std::optional<idx_t> ListOf(EXPRESSION &expression) const;

	// Gives the expression the position, the value or the items that it has in the other text. Parents come first.
	template <class EXPRESSION>
	void MoveTo(const ShapedText &other, EXPRESSION &expression) const;
	template <class EXPRESSION>
	void Resize(const ShapedText &other, idx_t hole, EXPRESSION &list) const;
	// Where an expression stands in the kept text, whether or not it is marked.
	duckdb::optional_idx PositionOf(const duckdb::BaseExpression &expression) const;
	idx_t PositionIn(const ShapedText &other, idx_t position) const;
	// The place in the other text. Not for an item of a resizable list.
	idx_t Counterpart(const ShapedText &other, idx_t place) const;

	const string settings;
	const ShapedText text;
	// By place, and by hole.
	vector<bool> is_variable, is_resizable;
	// Their marks follow those of the places.
	vector<ParameterMark> parameter_marks;
	// Until the plan is kept: the compared constants of the parsed tree, each with its place if it is marked; the
	// places that cannot vary; and how often the tree has each parameter.
	vector<std::pair<duckdb::Value, std::optional<idx_t>>> constants;
	std::set<idx_t> fixed_places;
	std::map<idx_t, idx_t> parameter_uses;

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
	vector<std::pair<string, string>> referenced_objects;
};

} // namespace lbx
