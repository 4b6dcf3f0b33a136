// SEARCH and CYCLE of a recursive query. The rewriter leaves each as an entry of WITH behind the query's own, and here they become columns of both its parts.
//
//   SEARCH DEPTH FIRST BY a SET o           lbx_depth_7(o) AS (SELECT a)
//   CYCLE a SET m TO x DEFAULT y USING p    lbx_cycle_9(m, p) AS (SELECT x, y, a)
#include "shapes.hpp"

#include "duckdb/parser/expression/list.hpp"
#include "duckdb/parser/query_node/list.hpp"
#include "duckdb/parser/statement/select_statement.hpp"
#include "duckdb/parser/tableref/list.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// The columns that the clauses add, as each part computes them. The later part reads those of the row that it came from under their own names.
class Walk {
public:
	Walk(RecursiveCTENode &query, const string &parent) : query(query), parent(parent) {}

	vector<string> names;

	void Add(const string &clause, CommonTableExpressionInfo &info) {
		auto &given = info.query->node->Cast<SelectNode>().select_list;
		auto &name = info.aliases.back();
		if (StringUtil::StartsWith(clause, "lbx_breadth_")) {
			auto level = Call("+", Call("struct_extract", Column(name), Constant(1)), Constant(1));
			return AddColumn(name, Row(Constant(0), given, 0), Row(std::move(level), given, 0));
		}
		idx_t first = info.aliases.size() == 2 ? 2 : 0;
		if (first > 0) {
			auto mark = make_uniq<CaseExpression>();
			mark->case_checks.push_back({Call("list_contains", Column(name), Row(nullptr, given, first)), given[0]->Copy()});
			mark->else_expr = given[1]->Copy();
			AddColumn(info.aliases[0], given[1]->Copy(), std::move(mark));
			auto &condition = Later().where_clause;
			Tree goes_on = make_uniq<ComparisonExpression>(ExpressionType::COMPARE_NOTEQUAL, make_uniq<ColumnRefExpression>(info.aliases[0], parent), given[0]->Copy());
			condition = condition ? make_uniq<ConjunctionExpression>(ExpressionType::CONJUNCTION_AND, std::move(goes_on), std::move(condition)) : std::move(goes_on);
		}
		AddColumn(name, Call("list_value", Row(nullptr, given, first)), Call("list_append", Column(name), Row(nullptr, given, first)));
	}

	void Finish() {
		ShapeAnchor(*query.left);
		// The later part has the names of the first, whose rows a condition keeps out.
		vector<Tree> nothing;
		for (auto &name : names) {
			nothing.push_back(make_uniq<ConstantExpression>(Value()));
			nothing.back()->SetAlias(name);
			PassOn(name);
		}
		auto named = Over(query.left->Copy(), query.aliases, std::move(nothing));
		named->where_clause = make_uniq<ConstantExpression>(Value::BOOLEAN(false));
		auto both = make_uniq<SetOperationNode>();
		both->setop_type = SetOperationType::UNION;
		both->setop_all = true;
		both->children.push_back(std::move(named));
		both->children.push_back(std::move(query.right));
		auto later = Over(std::move(both), {}, std::move(next));
		HideColumns(*later, names);
		query.right = std::move(later);
		query.left = Over(std::move(query.left), query.aliases, std::move(start));
	}

private:
	SelectNode &Later() { return query.right->Cast<SelectNode>(); }

	void AddColumn(const string &name, Tree first, Tree later) {
		auto is_same = [&](const string &other) { return StringUtil::CIEquals(name, other); };
		if (std::any_of(names.begin(), names.end(), is_same) || std::any_of(query.aliases.begin(), query.aliases.end(), is_same)) {
			throw ParserException("column name \"%s\" already used in WITH query column list", name);
		}
		names.push_back(name);
		first->SetAlias(name);
		start.push_back(std::move(first));
		next.push_back(std::move(later));
	}

	// A star of the later part does not stand for the added columns.
	void PassOn(const string &name) {
		for (auto &item : Later().select_list) {
			auto star = item->GetExpressionClass() == ExpressionClass::STAR ? &item->Cast<StarExpression>() : nullptr;
			if (star && (star->relation_name.empty() || StringUtil::CIEquals(star->relation_name, parent))) {
				star->exclude_list.insert(QualifiedColumnName(parent, name));
			}
		}
		Later().select_list.push_back(make_uniq<ColumnRefExpression>(name, parent));
	}

	static unique_ptr<SelectNode> Over(unique_ptr<QueryNode> inner, const vector<string> &columns, vector<Tree> added) {
		auto statement = make_uniq<SelectStatement>();
		statement->node = std::move(inner);
		auto source = make_uniq<SubqueryRef>(std::move(statement), "lbx_walked");
		source->column_name_alias = columns;
		auto node = make_uniq<SelectNode>();
		node->from_table = std::move(source);
		node->select_list.push_back(make_uniq<StarExpression>());
		std::move(added.begin(), added.end(), std::back_inserter(node->select_list));
		return node;
	}

	static Tree Row(Tree level, const vector<Tree> &given, idx_t first) {
		vector<Tree> fields;
		if (level) {
			fields.push_back(std::move(level));
		}
		for (idx_t i = first; i < given.size(); i++) {
			fields.push_back(Column(given[i]->Cast<ColumnRefExpression>().GetColumnName()));
		}
		return make_uniq<FunctionExpression>("row", std::move(fields));
	}

	template <class... Arguments>
	static Tree Call(const char *function, Arguments... arguments) {
		vector<Tree> children;
		(children.push_back(std::move(arguments)), ...);
		return make_uniq<FunctionExpression>(SYSTEM_CATALOG, DEFAULT_SCHEMA, function, std::move(children));
	}

	static Tree Column(const string &name) { return make_uniq<ColumnRefExpression>(name, "lbx_walked"); }

	static Tree Constant(int64_t number) { return make_uniq<ConstantExpression>(Value::BIGINT(number)); }

	RecursiveCTENode &query;
	// What the later part calls the query itself.
	const string parent;
	vector<Tree> start;
	vector<Tree> next;
};

} // namespace

static string AliasIn(const TableRef &ref, const string &table) {
	if (ref.type == TableReferenceType::JOIN) {
		auto left = AliasIn(*ref.Cast<JoinRef>().left, table);
		return left.empty() ? AliasIn(*ref.Cast<JoinRef>().right, table) : left;
	}
	auto named = ref.type == TableReferenceType::BASE_TABLE ? &ref.Cast<BaseTableRef>() : nullptr;
	return named && named->schema_name.empty() && StringUtil::CIEquals(named->table_name, table) ? NameOfRelation(ref) : string();
}

static Walk WalkOf(const string &name, QueryNode &node) {
	if (node.type != QueryNodeType::RECURSIVE_CTE_NODE) {
		throw ParserException("WITH query \"%s\" has SEARCH or CYCLE and is not recursive", name);
	}
	auto &query = node.Cast<RecursiveCTENode>();
	auto parent = query.right->type == QueryNodeType::SELECT_NODE ? AliasIn(*query.right->Cast<SelectNode>().from_table, name) : string();
	if (parent.empty()) {
		throw NotImplementedException("LBX-0002: with SEARCH or CYCLE, WITH query \"%s\" must be in the FROM of its later part\n"
		                              "Name it in the SELECT behind UNION, not in a subquery of that.",
		                              name);
	}
	return Walk(query, parent);
}

static bool IsClause(const string &name) {
	return StringUtil::StartsWith(name, "lbx_depth_") || StringUtil::StartsWith(name, "lbx_breadth_") || StringUtil::StartsWith(name, "lbx_cycle_");
}

void ShapeWalks(QueryNode &node) {
	auto &entries = node.cte_map.map;
	for (auto entry = entries.begin(); entry != entries.end(); ++entry) {
		ShapeWalks(*entry->second->query->node);
		if (std::next(entry) == entries.end() || !IsClause(std::next(entry)->first)) {
			continue;
		}
		auto walk = WalkOf(entry->first, *entry->second->query->node);
		while (std::next(entry) != entries.end() && IsClause(std::next(entry)->first)) {
			walk.Add(std::next(entry)->first, *std::next(entry)->second);
			entries.erase(std::next(entry));
		}
		walk.Finish();
	}
	if (node.type == QueryNodeType::SET_OPERATION_NODE) {
		for (auto &child : node.Cast<SetOperationNode>().children) {
			ShapeWalks(*child);
		}
	}
}

} // namespace lbx
