// A key of GROUP BY that the other keys determine, and that nobody reads, goes. The joins that only served it follow:
//
//   SELECT avg(total) FROM (SELECT o.id, o.state, c.name, sum(l.amount) AS total FROM lines l
//     JOIN orders o ON o.id = l.order_id LEFT JOIN customers c ON c.id = o.customer GROUP BY o.id, o.state, c.name) r
//   SELECT avg(total) FROM (SELECT o.id, sum(l.amount) AS total FROM lines l
//     JOIN orders o ON o.id = l.order_id GROUP BY o.id) r
#include "Plugins/AccelerationBasics/plan/properties.hpp"
#include "Plugins/AccelerationBasics/terms/kernel_plan.hpp"
#include "rules.hpp"
#include "Plugins/AccelerationBasics/plan/determined_columns.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// The groups to keep, in their order.
vector<idx_t> NeededKeys(RuleContext &context, const Liveness &liveness, LogicalAggregate &aggregate) {
	auto &groups = aggregate.groups;
	auto &input = *aggregate.children[0];
	DeterminedColumns determined(context, input);
	vector<idx_t> kept;
	// Ids come first, since they are likely to determine the rest, and are the cheapest to group by.
	vector<std::tuple<bool, idx_t, idx_t>> unread;
	for (idx_t i = 0; i < groups.size(); i++) {
		if (liveness.IsRead(aggregate, {aggregate.group_index, i})) {
			kept.push_back(i);
			determined.AddKey(*groups[i]);
		} else {
			auto origin = OriginOf(input, *groups[i]);
			bool is_id = groups[i]->return_type.IsIntegral() || groups[i]->return_type.id() == LogicalTypeId::UUID;
			unread.emplace_back(!is_id, SIZE_MAX - (origin.scan ? origin.DistinctValues() : 0), i);
		}
	}
	std::sort(unread.begin(), unread.end());
	for (auto [is_other, rank, i] : unread) {
		// Without any key there would be a row for no input.
		if (kept.empty() || !determined.Determines(*groups[i])) {
			kept.push_back(i);
			determined.AddKey(*groups[i]);
		}
	}
	std::sort(kept.begin(), kept.end());
	return kept;
}

bool HasSeveralKeys(LogicalOperator &op) {
	return op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY && HasPlainGroups(op) &&
	       op.Cast<LogicalAggregate>().groups.size() > 1;
}

void KeepKeys(LogicalOperator &root, LogicalAggregate &aggregate, const vector<idx_t> &kept) {
	vector<Bound> groups;
	vector<ColumnBinding> before, after;
	for (auto i : kept) {
		before.emplace_back(aggregate.group_index, i);
		after.emplace_back(aggregate.group_index, groups.size());
		groups.push_back(std::move(aggregate.groups[i]));
	}
	SetGroups(aggregate, std::move(groups));
	RenameColumns(root, before, after);
}

void DropKeysBelow(RuleContext &context, const Liveness &liveness, LogicalOperator &op,
                   std::map<LogicalAggregate *, vector<idx_t>> &needed) {
	if (auto input = liveness.NeededInput(op)) {
		return DropKeysBelow(context, liveness, **input, needed);
	}
	if (HasSeveralKeys(op)) {
		auto &aggregate = op.Cast<LogicalAggregate>();
		if (auto kept = NeededKeys(context, liveness, aggregate); kept.size() < aggregate.groups.size()) {
			needed[&aggregate] = std::move(kept);
		}
	}
	// The columns of a correlated subquery have their places, and the outer values are among its keys.
	auto count = op.type == Op::LOGICAL_DELIM_JOIN ? 1 : op.children.size();
	for (idx_t i = 0; i < count; i++) {
		DropKeysBelow(context, liveness, *op.children[i], needed);
	}
}

} // namespace

void DropDeterminedKeys(RuleContext &context) {
	if (!AnyOperator(*context.root, HasSeveralKeys)) {
		return;
	}
	std::map<LogicalAggregate *, vector<idx_t>> needed;
	context.FindLiveness();
	DropKeysBelow(context, *context.liveness, *context.root, needed);
	if (needed.empty()) {
		return;
	}
	// Unread columns still name the keys.
	DropUnread(context);
	for (auto &[aggregate, kept] : needed) {
		KeepKeys(*context.root, *aggregate, kept);
	}
	DropUnread(context);
	context.Applied();
}

} // namespace lbx
