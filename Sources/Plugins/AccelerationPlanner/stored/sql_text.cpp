// A bound plan as SQL, for leibrix.stored_subqueries. Views and functions are expanded, and the expressions are the
// engine's. Operators are gathered into one SELECT for as long as the order of its clauses allows.
#include "stored.hpp"
#include "Plugins/AccelerationBasics/plan/plan_walks.hpp"

#include "duckdb/parser/keyword_helper.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// Select lists that each mention the one below twice would double the text at every level.
constexpr idx_t EXPRESSION_BYTES_MAX = 2000, SELECT_BYTES_MAX = 32000;

string Shortened(string text, idx_t bytes_max) {
	while (bytes_max < text.size() && (text[bytes_max] & 0xC0) == 0x80) {
		bytes_max--;
	}
	return text.size() > bytes_max ? text.substr(0, bytes_max) + "…" : text;
}

string Clause(const string &keyword, const vector<string> &items, const string &separator) {
	return items.empty() ? "" : " " + keyword + " " + StringUtil::Join(items, separator);
}

class SQLWriter {
public:
	explicit SQLWriter(LogicalOperator &root) {
		EachOperator(root, [&](auto &op) { EachColumnRead(op, [&](auto &column) { read.insert(column.binding); }); });
	}

	// All columns of the plan.
	string Query(LogicalOperator &plan, const vector<string> &names = {}) {
		auto block = Visit(plan);
		vector<string> list;
		for (auto &column : plan.GetColumnBindings()) {
			auto name = list.size() < names.size() ? KeywordHelper::WriteOptionallyQuoted(names[list.size()]) : "";
			list.push_back(texts[column] + (name.empty() ? "" : " AS " + name));
		}
		return Select(block, list);
	}

private:
	// The last clause that a block has.
	enum class Stage { FROM, GROUPS, WINDOWS, DISTINCT, ORDER, LIMIT };

	struct Block {
		string items, from, distinct, tail;
		vector<string> where, groups, having;
		Stage stage = Stage::FROM;
	};

	static string Select(const Block &block, const vector<string> &list) {
		auto text = block.items + "SELECT " + block.distinct + (list.empty() ? "1" : StringUtil::Join(list, ", ")) +
		            (block.from.empty() ? "" : " FROM " + block.from) + Clause("WHERE", block.where, " AND ") +
		            Clause("GROUP BY", block.groups, ", ") + Clause("HAVING", block.having, " AND ") + block.tail;
		return Shortened(text, SELECT_BYTES_MAX);
	}

	string Text(const Expression &expression) {
		auto copy = expression.Copy();
		ExpressionIterator::EnumerateExpression(
			copy, [&](Expression &part) { part.SetAlias(ColumnOf(part) ? texts[ColumnOf(part)->binding] : ""); });
		return Shortened(copy->ToString(), EXPRESSION_BYTES_MAX);
	}

	vector<string> Texts(const vector<Bound> &expressions) {
		vector<string> result;
		for (auto &expression : expressions) {
			result.push_back(Text(*expression));
		}
		return result;
	}

	void Define(idx_t table, const vector<string> &columns) {
		for (idx_t i = 0; i < columns.size(); i++) {
			texts[ColumnBinding(table, i)] = columns[i];
		}
	}

	string NewAlias(const string &name) {
		auto count = ++aliases[name];
		return KeywordHelper::WriteOptionallyQuoted(count == 1 ? name : name + "_" + std::to_string(count));
	}

	// An item of FROM that gives the operator's columns, under these names or under numbers.
	Block Item(LogicalOperator &op, const string &source, const string &name, const vector<string> &names = {}) {
		auto alias = NewAlias(name);
		auto columns = op.GetColumnBindings();
		for (idx_t i = 0; i < columns.size(); i++) {
			auto own = i < names.size() ? names[i] : "column_" + std::to_string(i + 1);
			texts[columns[i]] = alias + "." + KeywordHelper::WriteOptionallyQuoted(own);
		}
		return {"", alias == source ? source : source + " " + alias};
	}

	Block Wrapped(LogicalOperator &op, const Block &block) {
		auto alias = NewAlias("subquery");
		vector<string> list;
		for (auto &column : op.GetColumnBindings()) {
			if (read.count(column)) {
				auto name = "column_" + std::to_string(list.size() + 1);
				list.push_back(std::exchange(texts[column], alias + "." + name) + " AS " + name);
			}
		}
		return {"", "(" + Select(block, list) + ") " + alias};
	}

	// The input as a block that has no clause after `last`.
	Block Input(LogicalOperator &op, Stage last, Stage next) {
		auto block = Visit(*op.children[0]);
		block = block.stage <= last ? block : Wrapped(*op.children[0], block);
		block.stage = MaxValue(block.stage, next);
		return block;
	}

	Block VisitGet(LogicalGet &get) {
		vector<string> names, arguments;
		for (auto &column : get.GetColumnIds()) {
			names.push_back(get.GetColumnName(column));
		}
		if (auto scan = ScanOf(get)) {
			auto schema = scan->schema == "public" || scan->schema == DEFAULT_SCHEMA ? "" : scan->schema + ".";
			return Item(get, schema + KeywordHelper::WriteOptionallyQuoted(scan->name), scan->name, names);
		}
		for (auto &parameter : get.parameters) {
			arguments.push_back(parameter.ToSQLString());
		}
		for (auto &child : get.children) {
			arguments.push_back("(" + Query(*child) + ")");
		}
		return Item(get, get.function.name + "(" + StringUtil::Join(arguments, ", ") + ")", "function", names);
	}

	Block VisitJoin(LogicalOperator &join) {
		auto block = Visit(*join.children[0]);
		if (block.stage != Stage::FROM || block.from.empty() || (!block.where.empty() && !KeepsRowsOf(join, 0))) {
			block = Wrapped(*join.children[0], block);
		}
		auto right = Visit(*join.children[1]);
		right = join.children[1]->children.empty() ? right : Wrapped(*join.children[1], right);
		auto conditions = Texts(ConditionsOf(join));
		auto type = JoinTypeOf(join);
		if (type == JoinType::MARK) {
			auto test = "EXISTS (SELECT FROM " + right.from + Clause("WHERE", conditions, " AND ") + ")";
			Define(join.Cast<LogicalJoin>().mark_index, {test});
			return block;
		}
		auto kind = type == JoinType::SINGLE ? "LEFT" : type == JoinType::OUTER ? "FULL" : JoinTypeToString(type);
		block.from += " " + kind + (join.type == Op::LOGICAL_DEPENDENT_JOIN ? " JOIN LATERAL " : " JOIN ") +
		              right.from + (conditions.empty() ? " ON true" : Clause("ON", conditions, " AND "));
		return block;
	}

	Block VisitSetOperation(LogicalOperator &op) {
		bool is_recursive = op.type == Op::LOGICAL_RECURSIVE_CTE;
		bool is_all =
			is_recursive ? op.Cast<LogicalRecursiveCTE>().union_all : op.Cast<LogicalSetOperation>().setop_all;
		string word = op.type == Op::LOGICAL_EXCEPT      ? "EXCEPT"
		              : op.type == Op::LOGICAL_INTERSECT ? "INTERSECT"
		                                                 : "UNION";
		if (is_recursive) {
			items[op.Cast<LogicalCTE>().table_index] = op.Cast<LogicalCTE>().ctename;
		}
		vector<string> branches;
		for (auto &child : op.children) {
			branches.push_back("(" + Query(*child) + ")");
		}
		return Item(op, "(" + StringUtil::Join(branches, " " + word + (is_all ? " ALL " : " ")) + ")", "subquery");
	}

	Block VisitOther(LogicalOperator &op) {
		vector<string> rows;
		switch (op.type) {
		case Op::LOGICAL_UNION:
		case Op::LOGICAL_EXCEPT:
		case Op::LOGICAL_INTERSECT:
		case Op::LOGICAL_RECURSIVE_CTE:
			return VisitSetOperation(op);
		case Op::LOGICAL_GET:
			return VisitGet(op.Cast<LogicalGet>());
		case Op::LOGICAL_CTE_REF: {
			auto &name = items[op.Cast<LogicalCTERef>().cte_index];
			return Item(op, KeywordHelper::WriteOptionallyQuoted(name), name);
		}
		case Op::LOGICAL_MATERIALIZED_CTE: {
			auto &name = items[op.Cast<LogicalCTE>().table_index] = op.Cast<LogicalCTE>().ctename;
			auto item = "WITH " + KeywordHelper::WriteOptionallyQuoted(name) + " AS (" + Query(*op.children[0]) + ")";
			auto block = Visit(*op.children[1]);
			block.items = item + (block.items.empty() ? " " : "," + block.items.substr(strlen("WITH")));
			return block;
		}
		case Op::LOGICAL_EXPRESSION_GET:
			for (auto &row : op.Cast<LogicalExpressionGet>().expressions) {
				rows.push_back("(" + StringUtil::Join(Texts(row), ", ") + ")");
			}
			return Item(op, "(VALUES " + Shortened(StringUtil::Join(rows, ", "), EXPRESSION_BYTES_MAX) + ")", "list");
		case Op::LOGICAL_DUMMY_SCAN:
			return {};
		case Op::LOGICAL_DELIM_GET:
			return Item(op, "outer_values", "outer_values");
		default:
			return JoinTypeOf(op) != JoinType::INVALID ? VisitJoin(op) : Item(op, "…", "subquery");
		}
	}

	string Order(const vector<BoundOrderByNode> &orders) {
		vector<string> keys;
		for (auto &order : orders) {
			keys.push_back(Text(*order.expression) + (order.type == OrderType::DESCENDING ? " DESC" : ""));
		}
		return Clause("ORDER BY", keys, ", ");
	}

	Block Visit(LogicalOperator &op) {
		Block block;
		switch (op.type) {
		case Op::LOGICAL_PROJECTION:
			block = Visit(*op.children[0]);
			return Define(op.GetTableIndex()[0], Texts(op.expressions)), block;
		case Op::LOGICAL_FILTER:
			block = Input(op, Stage::GROUPS, Stage::FROM);
			for (auto &condition : Texts(op.expressions)) {
				(block.stage == Stage::FROM ? block.where : block.having).push_back(condition);
			}
			return block;
		case Op::LOGICAL_AGGREGATE_AND_GROUP_BY:
			block = Input(op, Stage::FROM, Stage::GROUPS);
			Define(op.Cast<LogicalAggregate>().group_index, block.groups = Texts(op.Cast<LogicalAggregate>().groups));
			return Define(op.Cast<LogicalAggregate>().aggregate_index, Texts(op.expressions)), block;
		case Op::LOGICAL_WINDOW:
		case Op::LOGICAL_UNNEST:
			block = Input(op, Stage::GROUPS, Stage::WINDOWS);
			return Define(op.GetTableIndex()[0], Texts(op.expressions)), block;
		case Op::LOGICAL_DISTINCT: {
			auto &distinct = op.Cast<LogicalDistinct>();
			block = Input(op, Stage::WINDOWS, Stage::DISTINCT);
			block.distinct = "DISTINCT ON (" + StringUtil::Join(Texts(distinct.distinct_targets), ", ") + ") ";
			block.tail = distinct.order_by ? Order(distinct.order_by->orders) : "";
			return block;
		}
		case Op::LOGICAL_ORDER_BY:
			block = Input(op, Stage::DISTINCT, Stage::ORDER);
			block.tail = Order(op.Cast<LogicalOrder>().orders);
			return block;
		case Op::LOGICAL_LIMIT:
			block = Input(op, Stage::ORDER, Stage::LIMIT);
			for (auto bound : {&op.Cast<LogicalLimit>().limit_val, &op.Cast<LogicalLimit>().offset_val}) {
				if (bound->Type() == LimitNodeType::CONSTANT_VALUE) {
					block.tail += bound == &op.Cast<LogicalLimit>().limit_val ? " LIMIT " : " OFFSET ";
					block.tail += std::to_string(bound->GetConstantValue());
				}
			}
			return block;
		default:
			return VisitOther(op);
		}
	}

	column_binding_set_t read;
	column_binding_map_t<string> texts;
	std::map<string, idx_t> aliases;
	std::map<idx_t, string> items;
};

} // namespace

string SQLTextOf(LogicalOperator &plan, const vector<string> &names) {
	return SQLWriter(plan).Query(plan, names);
}

} // namespace lbx
