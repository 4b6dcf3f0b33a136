// Access to datasets and tables, in the bound plan, where no way to spell a name is missed. The columns of a dataset's
// scan are reported to the session, which checks the grants. A scan for which there is a row policy is replaced:
//
//   orders  =>  (SELECT the scanned columns FROM orders WHERE lbx_policy(condition))
//
// An error message may show a value, so nothing of the user's that can fail may run on a hidden row. The optimizer
// moves no condition that can throw below a projection; GuardRowPolicies makes sure that it knows all that can.
#include "row_policies.hpp"
#include "Plugins/DuckDBScan/connection.hpp"
#include "Plugins/DuckDBScan/named.hpp"
#include "../dialect.hpp"
#include "../views.hpp"
#include "../functions/types/long_lists.hpp"
#include "../functions/binding.hpp"
#include "lbx_system.h"
#include "lbx_trust.h"
#include "passes.hpp"

#include "duckdb/function/cast_rules.hpp"
#include "duckdb/main/prepared_statement_data.hpp"
#include "duckdb/parser/expression/columnref_expression.hpp"
#include "duckdb/parser/expression/constant_expression.hpp"
#include "duckdb/parser/keyword_helper.hpp"
#include "duckdb/parser/parser.hpp"
#include "duckdb/parser/query_node/select_node.hpp"
#include "duckdb/parser/tableref/subqueryref.hpp"
#include "duckdb/planner/binder.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/operator/logical_aggregate.hpp"
#include "duckdb/planner/operator/logical_get.hpp"
#include "duckdb/planner/operator/logical_limit.hpp"
#include "duckdb/planner/operator/logical_projection.hpp"
#include "Plugins/DuckDBScan/walks.hpp"
#include "duckdb/parser/result_modifier.hpp"
#include <random>

namespace lbx {

using namespace duckdb;

namespace {

constexpr const char *POLICY = "lbx_policy";
// ExplainHandler.noStatisticsMark
constexpr const char *NO_STATISTICS = "/* no statistics */";

struct RowPolicies final : ClientContextState {
	static shared_ptr<RowPolicies> Of(ClientContext &context) {
		return context.registered_state->GetOrCreate<RowPolicies>(POLICY);
	}
	static string Key(const string &schema, const string &name) {
		return KeywordHelper::WriteQuoted(schema == DEFAULT_SCHEMA ? "public" : schema, '"') + "." +
		       KeywordHelper::WriteQuoted(name, '"');
	}

	// In the place of a scope.
	static constexpr idx_t TARGET = ~idx_t(0), INHERITED = TARGET - 1;

	void Add(const string &key, const string &entry) {
		if (!StringUtil::StartsWith(entry, "-- ")) {
			conditions[key][0] = entry;
			return;
		}
		auto end = entry.find('\n');
		auto words = StringUtil::Split(entry.substr(3, end - 3), ' ');
		if (words.at(0) == "guard") {
			guards_all = true;
		} else if (words[0] == "owner" || words[0] == "partition") {
			view_scopes[key] = words[0] == "owner" ? std::stoull(words.at(1)) : INHERITED;
		} else {
			conditions[key][words[0] == "target" ? TARGET : std::stoull(words.at(1))] = entry.substr(end + 1);
		}
	}

	const string *Find(const string &key, idx_t scope) const {
		auto relation = conditions.find(key);
		return relation == conditions.end() || !relation->second.count(scope) ? nullptr : &relation->second.at(scope);
	}

	bool Restricts(const string &key) const { return guards_all || conditions.count(key); }

	// The optimizer derives conditions from the ranges of columns, which cover the rows that a policy or a view hides.
	// So a plan that is shown to such a reader is made again without them. DialectState::QueryEnd clears the flag.
	RebindQueryInfo OnExecutePrepared(ClientContext &context, PreparedStatementCallbackInfo &info,
	                                  RebindQueryInfo) override {
		auto &statement = info.prepared_statement.unbound_statement;
		if (!statement || statement->type != StatementType::EXPLAIN_STATEMENT ||
		    !StringUtil::Contains(statement->query, NO_STATISTICS)) {
			return RebindQueryInfo::DO_NOT_REBIND;
		}
		ConnectionState::Of(context)->hides_statistics = true;
		return RebindQueryInfo::ATTEMPT_TO_REBIND;
	}

	bool guards_all = false, has_trusted_sql = false, has_published_keys = false, has_published_measures = false;
	string trusted_views;
	unordered_set<idx_t> trusted_tables, published_tables;
	// By relation and scope.
	case_insensitive_map_t<std::map<idx_t, string>> conditions;
	case_insensitive_map_t<idx_t> view_scopes;
};

// SELECT `list` FROM `relation` WHERE lbx_policy(`condition`). Its subqueries are in the condition's scope.
unique_ptr<SelectStatement> PolicyQuery(ClientContext &context, const string &list, const string &relation,
                                        const string &name, const string &condition, idx_t scope) {
	if (condition.empty()) {
		Fail("LBX-7002", "42501",
		     "query would be affected by row-level security policy for table \"" + name + "\"\nSET row_security = on.");
	}
	Parser parser;
	parser.ParseQuery("SELECT " + list + " FROM " + relation + " WHERE " + POLICY + "((" + condition + "\n))");
	auto statement = unique_ptr_cast<SQLStatement, SelectStatement>(std::move(parser.statements.at(0)));
	auto &query = statement->node->Cast<SelectNode>();
	query.from_table->query_location = UnnamedLookup(relation).GetErrorContext().query_location;
	Translate(query, true, &context);
	if (scope != 0 && scope != RowPolicies::TARGET) {
		MarkBehindView(query, scope);
	}
	return statement;
}

class PolicyPlacer {
public:
	explicit PolicyPlacer(Binder &binder)
		: binder(binder), context(binder.context), policies(RowPolicies::Of(context)) {}

	// `filtered` is a scan that has its policy already.
	void Visit(unique_ptr<LogicalOperator> &plan, const LogicalOperator *filtered = nullptr) {
		for (auto &child : plan->children) {
			Visit(child, filtered);
		}
		LogicalOperatorVisitor::EnumerateExpressions(*plan, [&](Bound *expression) {
			ExpressionIterator::EnumerateExpression(*expression, [&](Expression &part) {
				if (part.GetExpressionClass() == ExpressionClass::BOUND_SUBQUERY) {
					Visit(part.Cast<BoundSubqueryExpression>().subquery.plan);
				}
			});
		});
		if (plan->type == LogicalOperatorType::LOGICAL_GET && plan.get() != filtered) {
			VisitScan(plan);
		}
	}

private:
	void VisitScan(unique_ptr<LogicalOperator> &plan) {
		auto &get = plan->Cast<LogicalGet>();
		auto scan = get.function.name == "lbx_scan" ? &get.bind_data->Cast<ScanBindData>() : nullptr;
		if (!scan) {
			return;
		}
		if (scan->entry->relation.snapshot) {
			NoteColumns(get, *scan);
		}
		if (policies->conditions.empty()) {
			return;
		}
		auto key = RowPolicies::Key(scan->schema, scan->name);
		auto scope = ScopeFor(get, *scan, key);
		auto condition = policies->Find(key, scope);
		if (!condition) {
			return;
		}
		if (!open.emplace(key, scope).second) {
			Fail(failures::INVALID_OPTION, "42P17",
			     "infinite recursion detected in policy for relation \"" + scan->name +
			         "\"\nA policy for SELECT cannot read its own relation.");
		}
		auto relation = KeywordHelper::WriteQuoted(scan->catalog, '"') + "." + key;
		plan = Filtered(get, *PolicyQuery(context, "true", relation, scan->name, *condition, scope));
		auto own = plan.get();
		while (!own->children.empty()) {
			own = own->children[0].get();
		}
		Visit(plan, own);
		open.erase({key, scope});
	}

	void NoteColumns(LogicalGet &get, const ScanBindData &scan) {
		NoteScan(context, get.function, scan.schema, scan.name, "");
		for (auto &column : get.GetColumnIds()) {
			if (!column.IsVirtualColumn()) {
				auto &name = scan.entry->relation.columns->names[column.GetPrimaryIndex()];
				NoteScan(context, get.function, scan.schema, scan.name, name);
			}
		}
	}

	// A dataset has the reader's policies behind views too.
	idx_t ScopeFor(LogicalGet &get, const ScanBindData &scan, const string &key) {
		if (scan.entry->relation.snapshot) {
			return 0;
		}
		auto &columns = get.GetColumnIds();
		bool has_row_ids = std::any_of(columns.begin(), columns.end(), [](auto &id) { return id.IsRowIdColumn(); });
		bool is_target = has_row_ids && !IsBehindView(get.function) && policies->Find(key, RowPolicies::TARGET);
		return is_target ? RowPolicies::TARGET : ScopeOf(get.function);
	}

	// A plan with the bindings of the scan.
	unique_ptr<LogicalOperator> Filtered(LogicalGet &get, SQLStatement &statement) {
		auto &query = QueryOf(statement)->Cast<SelectNode>();
		auto &list = query.select_list;
		for (auto &column : get.GetColumnIds()) {
			auto item =
				column.IsEmptyColumn() ? list.back()->Copy() : ColumnRefExpression(get.GetColumnName(column)).Copy();
			list.insert(list.end() - 1, std::move(item));
		}
		list.resize(std::max<idx_t>(get.GetColumnIds().size(), 1));
		// As a view's, this binder does not see the statement's WITH items.
		auto plan = Binder::CreateBinder(context, &binder, BinderType::VIEW_BINDER)->Bind(statement).plan;
		plan->Cast<LogicalProjection>().table_index = get.table_index;
		return plan;
	}

	Binder &binder;
	ClientContext &context;
	const shared_ptr<RowPolicies> policies;
	// The relations and scopes whose policies are being bound.
	std::set<std::pair<string, idx_t>> open;
};

// A bound plan does not show where a view begins. So a trusted one ends in a LIMIT that no statement can guess.
idx_t TrustedViewLimit() {
	static const idx_t limit = [] {
		std::random_device random;
		return std::uniform_int_distribution<idx_t>(idx_t(1) << 60, (idx_t(1) << 62) - 1)(random);
	}();
	return limit;
}

// Removes those limits. Returns whether the plan is such a view, with or without its WITH items.
bool FindTrustedViews(unique_ptr<LogicalOperator> &plan, unordered_set<idx_t> &tables) {
	bool is_view = false;
	for (auto &child : plan->children) {
		is_view = FindTrustedViews(child, tables) && plan->type == LogicalOperatorType::LOGICAL_MATERIALIZED_CTE;
	}
	LogicalOperatorVisitor::EnumerateExpressions(*plan, [&](Bound *expression) {
		ExpressionIterator::EnumerateExpression(*expression, [&](Expression &part) {
			if (part.GetExpressionClass() == ExpressionClass::BOUND_SUBQUERY) {
				FindTrustedViews(part.Cast<BoundSubqueryExpression>().subquery.plan, tables);
			}
		});
	});
	auto limit = plan->type == LogicalOperatorType::LOGICAL_LIMIT ? &plan->Cast<LogicalLimit>().limit_val : nullptr;
	if (limit && limit->Type() == LimitNodeType::CONSTANT_VALUE && limit->GetConstantValue() == TrustedViewLimit()) {
		plan = std::move(plan->children[0]);
		is_view = true;
	}
	if (is_view) {
		EachOperator(*plan, [&](LogicalOperator &op) {
			auto own = op.GetTableIndex();
			tables.insert(own.begin(), own.end());
		});
	}
	return is_view;
}

// A page's statement with such parts has one aggregate, above all its relations.
void FindPublishedParts(LogicalOperator &plan, RowPolicies &policies) {
	auto op = &plan;
	while (op->type != LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY && op->children.size() == 1) {
		op = op->children[0].get();
	}
	policies.published_tables.clear();
	if (op->type != LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY) {
		return;
	}
	if (policies.has_published_keys) {
		policies.published_tables.insert(op->Cast<LogicalAggregate>().group_index);
	}
	if (policies.has_published_measures) {
		policies.published_tables.insert(op->Cast<LogicalAggregate>().aggregate_index);
	}
}

bool IsPolicy(const LogicalOperator &plan) {
	auto is_marked = [](const Bound &condition) { return IsCallOf(*condition, POLICY); };
	return plan.type == LogicalOperatorType::LOGICAL_FILTER &&
	       std::any_of(plan.expressions.begin(), plan.expressions.end(), is_marked);
}

bool HasPolicy(const LogicalOperator &plan) {
	return IsPolicy(plan) ||
	       std::any_of(plan.children.begin(), plan.children.end(), [](auto &child) { return HasPolicy(*child); });
}

// Whether no rows that a policy hides can reach the operator. A user may write the marker too.
bool ReadsOneScan(const LogicalOperator &plan) {
	if (plan.children.size() != 1) {
		return plan.type == LogicalOperatorType::LOGICAL_GET;
	}
	return !IsPolicy(*plan.children[0]) && ReadsOneScan(*plan.children[0]);
}

// The planner's paths into lists never fail. But only a role with TRUSTED_SQL may have them computed for hidden rows.
bool IsTrustedPath(ClientContext &context, const Expression &call) {
	return (IsCallOf(call, "lbx_entry") || IsCallOf(call, "lbx_element") || IsCallOf(call, "lbx_matches")) &&
	       RowPolicies::Of(context)->has_trusted_sql;
}

// A policy's own calls are declared safe: the optimizer lifts conditions above joins, and must bring these back down.
void DeclareFailures(ClientContext &context, Bound &expression, bool is_policy) {
	ExpressionIterator::EnumerateChildren(*expression, [&](Bound &part) { DeclareFailures(context, part, is_policy); });
	if (IsCallOf(*expression, POLICY)) {
		expression = std::move(expression->Cast<BoundFunctionExpression>().children[0]);
	} else if (IsCallOf(*expression, "stats")) {
		Fail("LBX-7002", "42501", "permission denied for function stats\nIt would show rows that a policy hides.");
	} else if (expression->GetExpressionClass() == ExpressionClass::BOUND_FUNCTION && !LongListOf(*expression)) {
		bool is_safe = is_policy || IsTrustedPath(context, *expression);
		auto errors = is_safe ? FunctionErrors::CANNOT_ERROR : FunctionErrors::CAN_THROW_RUNTIME_ERROR;
		expression->Cast<BoundFunctionExpression>().function.SetErrorMode(errors);
	} else if (expression->GetExpressionClass() == ExpressionClass::BOUND_CAST && !is_policy) {
		auto &cast = expression->Cast<BoundCastExpression>();
		const auto &from = cast.child->return_type, &to = cast.return_type;
		// Not times: a finer unit has a narrower range.
		bool is_plain = !to.HasAlias() && (to.IsIntegral() || to.IsFloating());
		bool widens = is_plain && CastRules::ImplicitCast(from, to) >= 0;
		if (!widens && !cast.IsScalar() && !cast.child->CanThrow()) {
			cast.child = OwnCall(context, "lbx_fallible", Arguments(std::move(cast.child)));
		}
	}
}

void DeclareFailures(ClientContext &context, LogicalOperator &plan) {
	bool is_policy = IsPolicy(plan) && ReadsOneScan(plan);
	LogicalOperatorVisitor::EnumerateExpressions(plan,
	                                             [&](Bound *part) { DeclareFailures(context, *part, is_policy); });
	bool shares_conditions =
		plan.type == LogicalOperatorType::LOGICAL_INTERSECT || plan.type == LogicalOperatorType::LOGICAL_EXCEPT;
	for (auto &child : plan.children) {
		// The optimizer would copy one side's policy, which is declared safe and may be the user's own work, onto the
		// other side's hidden rows. No condition passes OFFSET 0.
		if (shares_conditions && HasPolicy(*child)) {
			auto barrier = make_uniq<LogicalLimit>(BoundLimitNode(), BoundLimitNode::ConstantValue(0));
			barrier->children.push_back(std::move(child));
			child = std::move(barrier);
		}
		DeclareFailures(context, *child);
	}
}

} // namespace

idx_t CountRestricted(ClientContext &context, const vector<std::pair<string, string>> &relations) {
	auto policies = RowPolicies::Of(context);
	case_insensitive_set_t restricted;
	for (auto &[schema, name] : relations) {
		if (auto key = RowPolicies::Key(schema, name); policies->Restricts(key)) {
			restricted.insert(key);
		}
	}
	return restricted.size();
}

bool HasAnyRowPolicy(ClientContext &context) {
	auto policies = RowPolicies::Of(context);
	return policies->guards_all || !policies->conditions.empty();
}

bool HasLockedFilters(ClientContext &context) {
	return RowPolicies::Of(context)->guards_all;
}

bool HasTrustedSQL(ClientContext &context) {
	return RowPolicies::Of(context)->has_trusted_sql;
}

unordered_set<idx_t> TakeTrustedTables(ClientContext &context) {
	return std::exchange(RowPolicies::Of(context)->trusted_tables, {});
}

bool IsPublished(ClientContext &context, idx_t table) {
	return RowPolicies::Of(context)->published_tables.count(table) > 0;
}

bool HasRowPolicy(ClientContext &context, const ScanBindData &scan) {
	return scan.is_restricted || RowPolicies::Of(context)->Restricts(RowPolicies::Key(scan.schema, scan.name));
}

StoredView &ViewEntry::Secured(ClientContext &context, RelationTransaction &transaction, idx_t scope) {
	auto policies = RowPolicies::Of(context);
	if (policies->conditions.empty() && policies->trusted_views.empty()) {
		return *this;
	}
	auto key = RowPolicies::Key(schema.name, name);
	auto condition = policies->Find(key, scope);
	auto owner = policies->view_scopes.find(key);
	idx_t inner = owner == policies->view_scopes.end() ? 0 : owner->second;
	inner = inner == RowPolicies::INHERITED ? scope : inner;
	bool is_trusted = StringUtil::Contains(policies->trusted_views, "\n" + key + "\n");
	if (!condition && inner == 0 && !is_trusted) {
		return *this;
	}
	// The binder detects recursion by meeting the same entry again.
	auto &original = GetQuery();
	auto change =
		to_string(inner) + (is_trusted ? "t" : "") + (condition ? " " + to_string(scope) + " " + *condition : "");
	auto &secured = transaction.secured_views[{&original, change}];
	if (!secured) {
		auto query = unique_ptr_cast<SQLStatement, SelectStatement>(original.Copy());
		MarkBehindView(*query->node, inner);
		if (is_trusted) {
			auto marker = make_uniq<LimitModifier>();
			marker->limit = make_uniq<ConstantExpression>(Value::BIGINT(TrustedViewLimit()));
			query->node->modifiers.push_back(std::move(marker));
		}
		if (condition) {
			auto filter = PolicyQuery(context, "*", "(SELECT 1)", name, *condition, scope);
			filter->node->Cast<SelectNode>().from_table = make_uniq<SubqueryRef>(std::move(query), name);
			query = std::move(filter);
		}
		secured = WithQuery(std::move(query));
	}
	return *secured;
}

void ApplyRowPolicies(PlannerExtensionInput &input, BoundStatement &statement) {
	if (statement.plan) {
		PolicyPlacer(input.binder).Visit(statement.plan);
		auto policies = RowPolicies::Of(input.context);
		FindPublishedParts(*statement.plan, *policies);
		if (policies->trusted_tables.clear(); !policies->trusted_views.empty()) {
			FindTrustedViews(statement.plan, policies->trusted_tables);
		}
	}
}

void GuardRowPolicies(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	if (RowPolicies::Of(input.context)->guards_all || HasPolicy(*plan)) {
		DeclareFailures(input.context, *plan);
	}
}

void AddRowPolicies(Functions &functions) {
	ScalarFunction policy(POLICY, {LogicalType::BOOLEAN}, LogicalType::BOOLEAN, ScalarFunction::NopFunction);
	policy.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	functions.Add(policy);
	functions.Add(PortableMarker("lbx_fallible"));
}

} // namespace lbx

void lbx_connection_clear_policies(duckdb_connection connection) {
	auto policies = lbx::RowPolicies::Of(*reinterpret_cast<duckdb::Connection *>(connection)->context);
	policies->conditions.clear();
	policies->view_scopes.clear();
	policies->guards_all = false;
	lbx_connection_set_trust(connection, {false, false, false, ""});
}

void lbx_connection_set_trust(duckdb_connection connection, lbx_trust trust) {
	auto policies = lbx::RowPolicies::Of(*reinterpret_cast<duckdb::Connection *>(connection)->context);
	policies->has_trusted_sql = trust.has_trusted_sql;
	policies->has_published_keys = trust.has_published_keys;
	policies->has_published_measures = trust.has_published_measures;
	policies->trusted_views = *trust.views ? "\n" + std::string(trust.views) + "\n" : "";
}

void lbx_connection_add_policy(duckdb_connection connection, const char *schema, const char *name,
                               const char *condition) {
	auto policies = lbx::RowPolicies::Of(*reinterpret_cast<duckdb::Connection *>(connection)->context);
	policies->Add(lbx::RowPolicies::Key(schema, name), condition);
}
