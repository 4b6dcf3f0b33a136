// Each operator is one SELECT over those of its children: the other engine's optimiser flattens them and orders the joins.
#include "remote.hpp"

namespace lbx::remote {

static string Select(LogicalOperator &op, vector<string> cells, const string &from) {
	auto bindings = op.GetColumnBindings();
	Require(cells.size() == bindings.size() && !cells.empty());
	for (idx_t place = 0; place < cells.size(); place++) {
		cells[place] += " AS " + Name(bindings[place]);
	}
	return "SELECT " + StringUtil::Join(cells, ", ") + " FROM (" + from + ") t";
}

static Query Scan(LogicalGet &get) {
	Require(get.function.name == FUNCTION_NAME);
	auto query = get.bind_data->Cast<Table>().query;
	vector<string> cells;
	for (auto &column : get.GetColumnIds()) {
		cells.push_back("c" + std::to_string(column.GetPrimaryIndex()));
	}
	query.sql = Select(get, cells.empty() ? vector<string>{"c0"} : cells, query.sql);
	return query;
}

static Query Join(ClientContext &context, LogicalOperator &op) {
	auto left = Write(context, *op.children[0]), right = Write(context, *op.children[1]);
	Require(left.engine == right.engine);
	Writer writer(context, left.dialect);
	string kind = "CROSS", condition;
	if (op.type != LogicalOperatorType::LOGICAL_CROSS_PRODUCT) {
		Require(op.type == LogicalOperatorType::LOGICAL_COMPARISON_JOIN || op.type == LogicalOperatorType::LOGICAL_ANY_JOIN);
		kind = EnumUtil::ToString(op.Cast<LogicalJoin>().join_type);
		Require(kind == "INNER" || kind == "LEFT" || kind == "RIGHT");
		if (op.type == LogicalOperatorType::LOGICAL_ANY_JOIN) {
			condition = " ON " + writer.Text(*op.Cast<LogicalAnyJoin>().condition);
		} else {
			auto &join = op.Cast<LogicalComparisonJoin>();
			condition = " ON " + (join.predicate ? writer.Text(*join.predicate) : "true");
			for (auto &pair : join.conditions) {
				condition += " AND " + writer.Comparison(*pair.left, pair.comparison, *pair.right);
			}
		}
	}
	left.sql = "SELECT * FROM (" + left.sql + ") l " + kind + " JOIN (" + right.sql + ") r" + condition;
	left.multiplies = true;
	return left;
}

static string Group(const Writer &writer, LogicalAggregate &aggregate, const vector<string> &calls, const string &from) {
	Require(aggregate.grouping_sets.size() <= 1);
	vector<string> cells;
	string places;
	for (auto &group : aggregate.groups) {
		cells.push_back(writer.Key(*group));
		places += (places.empty() ? " GROUP BY " : ", ") + std::to_string(cells.size());
	}
	cells.insert(cells.end(), calls.begin(), calls.end());
	return Select(aggregate, cells, from) + places;
}

Query Write(ClientContext &context, LogicalOperator &op) {
	if (op.type == LogicalOperatorType::LOGICAL_GET) {
		return Scan(op.Cast<LogicalGet>());
	}
	if (op.children.size() == 2) {
		return Join(context, op);
	}
	Require(op.children.size() == 1);
	auto query = Write(context, *op.children[0]);
	Writer writer(context, query.dialect);
	vector<string> cells;
	for (auto &expression : op.expressions) {
		cells.push_back(writer.Text(*expression));
	}
	switch (op.type) {
	case LogicalOperatorType::LOGICAL_PROJECTION:
		query.sql = Select(op, cells, query.sql);
		return query;
	case LogicalOperatorType::LOGICAL_FILTER:
		query.sql = "SELECT * FROM (" + query.sql + ") t WHERE " + StringUtil::Join(cells, " AND ");
		return query;
	case LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY:
		query.sql = Group(writer, op.Cast<LogicalAggregate>(), cells, query.sql);
		break;
	case LogicalOperatorType::LOGICAL_DISTINCT:
		Require(op.Cast<LogicalDistinct>().distinct_type == DistinctType::DISTINCT);
		for (auto &target : op.Cast<LogicalDistinct>().distinct_targets) {
			Require(target->type == ExpressionType::BOUND_COLUMN_REF);
			cells.push_back(writer.Key(*target));
		}
		Require(cells.size() == op.GetColumnBindings().size());
		query.sql = "SELECT DISTINCT " + StringUtil::Join(cells, ", ") + " FROM (" + query.sql + ") t";
		break;
	default:
		throw Unsaid();
	}
	query.multiplies = false;
	return query;
}

} // namespace lbx::remote
