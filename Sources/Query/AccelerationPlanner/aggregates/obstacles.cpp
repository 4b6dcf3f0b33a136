#include "obstacles.hpp"
#include "../normal_form/plan_walks.hpp"

namespace lbx {
using namespace duckdb;

void ScanObstacles::NoteAggregate(LogicalOperator &input, const Path &path) {
	NoteScans(input, true, path);
}

void ScanObstacles::NoteScans(LogicalOperator &op, bool is_reached, const Path &path) {
	if (auto scan = ScanOf(op); scan && scan->IsAccelerated()) {
		auto index = op.Cast<LogicalGet>().table_index;
		if (!is_reached) {
			obstacles.emplace(index, Obstacle{"a set operation, window, limit or join that partials cannot pass stands "
			                                  "between the aggregate and its largest dataset",
			                                  scan->Known()->RowCount() > RowsOf(path)});
		} else if (!path.empty() && path[0]->get() != &op) {
			obstacles.emplace(index, Obstacle{"it is joined to another relation, which is taken as the fact", false});
		}
	}
	for (idx_t i = 0; op.type != LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY && i < op.children.size(); i++) {
		NoteScans(*op.children[i], is_reached && (PassesRows(op, i) || IsUnionAll(op)), path);
	}
}

void ScanObstacles::NoteDeclined(const Path &path, const string &obstacle) {
	if (ScanOf(**path[0])) {
		obstacles[(*path[0])->Cast<LogicalGet>().table_index] = {obstacle, true};
	}
}

void ScanObstacles::Report(ClientContext &context, LogicalOperator &plan, QueryFacts &facts) const {
	// A relation is large beside the statement's largest.
	constexpr idx_t LARGE_SHARE = 10;
	idx_t largest = 0, decisive_rows = 0;
	for (auto &relation : facts.relations) {
		largest = MaxValue<idx_t>(largest, relation.numbers.rows);
	}
	AnyOperator(plan, [&](LogicalOperator &op) {
		auto scan = ScanOf(op);
		if (!scan || !scan->IsAccelerated()) {
			return false;
		}
		auto rows = scan->Known()->RowCount();
		auto known = obstacles.find(op.Cast<LogicalGet>().table_index);
		if (known != obstacles.end() && known->second.is_decisive && rows > decisive_rows) {
			std::tie(facts.declined, decisive_rows) = std::tuple(known->second.text, rows);
		}
		if (facts.relations.size() > 1 && !obstacles.empty() && rows * LARGE_SHARE >= largest) {
			NoteRewrite(context, "fast path for " + scan->name,
			            known != obstacles.end() ? known->second.text : "no aggregate reads its rows");
		}
		return false;
	});
}

} // namespace lbx
