#include "scan_obstacles.hpp"
#include "Plugins/AccelerationBasics/plan/plan_walks.hpp"

namespace lbx {
using namespace duckdb;

static const string FAST_PATH_FOR = "fast path for ";

string ShownName(const ScanBindData &scan) {
	static const string PREFIX = "stored-subquery-";
	auto &name = scan.name;
	bool is_stored =
		StringUtil::StartsWith(name, PREFIX) && scan.Known() && StringUtil::StartsWith(name, scan.Known()->dataset.id);
	return is_stored ? "stored subquery " + name.substr(PREFIX.size(), name.find('-', PREFIX.size()) - PREFIX.size())
	                 : name;
}

void ScanObstacles::NoteAggregate(LogicalOperator &input, const Path &path) {
	NoteScans(input, nullptr, path);
}

// Of an operator that partials cannot pass.
static string NameOfBarrier(const LogicalOperator &op) {
	switch (op.type) {
	case LogicalOperatorType::LOGICAL_DELIM_JOIN:
		return "a correlated subquery";
	case LogicalOperatorType::LOGICAL_WINDOW:
		return "a window function";
	case LogicalOperatorType::LOGICAL_LIMIT:
		return "a LIMIT";
	case LogicalOperatorType::LOGICAL_ORDER_BY:
		return "an ORDER BY";
	case LogicalOperatorType::LOGICAL_DISTINCT:
		return "a DISTINCT";
	case LogicalOperatorType::LOGICAL_UNNEST:
	case LogicalOperatorType::LOGICAL_GET:
		return "a set-returning function";
	case LogicalOperatorType::LOGICAL_MATERIALIZED_CTE:
	case LogicalOperatorType::LOGICAL_RECURSIVE_CTE:
		return "a WITH item";
	case LogicalOperatorType::LOGICAL_UNION:
	case LogicalOperatorType::LOGICAL_EXCEPT:
	case LogicalOperatorType::LOGICAL_INTERSECT:
		return "a set operation";
	default:
		return JoinTypeOf(op) == JoinType::OUTER     ? "a FULL JOIN"
		       : JoinTypeOf(op) != JoinType::INVALID ? "a subquery of IN or EXISTS"
		                                             : "an operator";
	}
}

void ScanObstacles::NoteScans(LogicalOperator &op, const LogicalOperator *barrier, const Path &path) {
	if (auto scan = ScanOf(op); scan && scan->IsAccelerated()) {
		auto index = op.Cast<LogicalGet>().table_index;
		if (barrier) {
			obstacles.emplace(
				index, Finding{{Obstacle::BARRIER, NameOfBarrier(*barrier)}, scan->Known()->RowCount() > RowsOf(path)});
		} else if (!path.empty() && path[0]->get() != &op) {
			obstacles.emplace(index, Finding{Obstacle::NOT_THE_FACT, false});
		}
	}
	for (idx_t i = 0; op.type != LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY && i < op.children.size(); i++) {
		NoteScans(*op.children[i], barrier || PassesRows(op, i) || IsUnionAll(op) ? barrier : &op, path);
	}
}

void ScanObstacles::NoteDeclined(const Path &path, const Obstacle &obstacle) {
	if (ScanOf(**path[0])) {
		obstacles[(*path[0])->Cast<LogicalGet>().table_index] = {obstacle, true};
	} else {
		of_union = obstacle;
	}
}

void ScanObstacles::Report(ClientContext &context, LogicalOperator &plan, QueryFacts &facts) const {
	// A relation is large beside the statement's largest.
	constexpr idx_t LARGE_SHARE = 10;
	idx_t largest = 0, decisive_rows = 0;
	for (auto &relation : facts.relations) {
		largest = MaxValue<idx_t>(largest, relation.numbers.rows);
	}
	idx_t largest_scanned = 0;
	EachOperator(plan, [&](LogicalOperator &op) {
		bool counts = ScanOf(op) && ScanOf(op)->IsAccelerated();
		largest_scanned = MaxValue<idx_t>(largest_scanned, counts ? ScanOf(op)->Known()->RowCount() : 0);
	});
	facts.declined = !of_union ? facts.declined : of_union;
	AnyOperator(plan, [&](LogicalOperator &op) {
		auto scan = ScanOf(op);
		if (!scan || !scan->IsAccelerated()) {
			return false;
		}
		auto rows = scan->Known()->RowCount();
		auto known = obstacles.find(op.Cast<LogicalGet>().table_index);
		bool is_large = rows * LARGE_SHARE >= largest;
		// A small relation's obstacle matters only where it is all that the plan reads.
		if (known != obstacles.end() && known->second.is_decisive && rows >= decisive_rows &&
		    (is_large || (facts.aggregates.empty() && rows * LARGE_SHARE >= largest_scanned))) {
			std::tie(facts.declined, decisive_rows) = std::tuple(known->second.obstacle, rows);
		}
		if (facts.relations.size() > 1 && !obstacles.empty() && is_large) {
			NoteRewrite(context, FAST_PATH_FOR + ShownName(*scan),
			            known != obstacles.end() ? known->second.obstacle : Obstacle::NO_AGGREGATE);
		}
		return false;
	});
}

} // namespace lbx
