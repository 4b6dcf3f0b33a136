#include "equal_plans.hpp"
#include "digest.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// All that an operator has besides its inputs and expressions.
bool HaveEqualOptions(LogicalOperator &first, LogicalOperator &second) {
	if (first.type == LogicalOperatorType::LOGICAL_GET) {
		auto &a = first.Cast<LogicalGet>(), &b = second.Cast<LogicalGet>();
		return ScanOf(a) && ScanOf(b) && ScanOf(a)->Equals(*ScanOf(b)) && a.GetColumnIds() == b.GetColumnIds() &&
		       a.table_filters.filters.empty() && b.table_filters.filters.empty();
	}
	if (first.type == LogicalOperatorType::LOGICAL_CTE_REF) {
		auto &a = first.Cast<LogicalCTERef>(), &b = second.Cast<LogicalCTERef>();
		return a.cte_index == b.cte_index && a.is_recurring == b.is_recurring;
	}
	DigestWriter a, b;
	return a.AddOptions(first).is_complete && a.HasSameBytes(b.AddOptions(second));
}

// DuckDB takes some different constants for equal, and a digest lacks what a call has bound.
bool AreIdentical(const Expression &first, const Expression &second) {
	auto columns = [](const ColumnBinding &) { return std::optional(Digest()); };
	return first.Equals(second) && DigestWriter().Add(first, columns).HasSameBytes(DigestWriter().Add(second, columns));
}

} // namespace

bool PlanMatch::Matches(LogicalOperator &first, LogicalOperator &second) {
	tables.clear();
	missing.clear();
	pairs.clear();
	return Visit(first, second);
}

bool PlanMatch::Visit(LogicalOperator &first, LogicalOperator &second) {
	if (first.type != second.type || first.children.size() != second.children.size()) {
		return false;
	}
	for (idx_t i = 0; i < first.children.size(); i++) {
		if (!Visit(*first.children[i], *second.children[i])) {
			return false;
		}
	}
	auto own = first.GetTableIndex(), other = second.GetTableIndex();
	if (own.size() != other.size() || !HaveEqualOptions(first, second)) {
		return false;
	}
	for (idx_t i = 0; i < own.size(); i++) {
		tables[other[i]] = own[i];
	}
	if (JoinTypeOf(first) == JoinType::MARK) {
		tables[second.Cast<LogicalJoin>().mark_index] = first.Cast<LogicalJoin>().mark_index;
	}
	pairs.emplace_back(&first, &second);
	return HaveEqualExpressions(first, second);
}

bool PlanMatch::HaveEqualExpressions(LogicalOperator &first, LogicalOperator &second) {
	vector<Bound *> own, other;
	LogicalOperatorVisitor::EnumerateExpressions(first, [&](Bound *expression) { own.push_back(expression); });
	LogicalOperatorVisitor::EnumerateExpressions(second, [&](Bound *expression) { other.push_back(expression); });
	bool are_equal = own.size() == other.size();
	for (idx_t i = 0; are_equal && i < own.size(); i++) {
		// A call that nobody reads has become a count, but a UNION relies on the types of all its columns.
		are_equal = (*own[i])->return_type == (*other[i])->return_type ||
		            first.type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY;
		if (!are_equal || IsUnread(other[i])) {
			continue;
		}
		if (auto copy = OverFirst(**other[i]); IsUnread(own[i])) {
			missing.emplace_back(own[i], std::move(copy));
		} else {
			are_equal = AreIdentical(**own[i], *copy);
		}
	}
	return are_equal;
}

bool PlanMatch::IsUnread(const Bound *expression) const {
	return liveness && !completed.count(expression) &&
	       std::count(liveness->unread.begin(), liveness->unread.end(), expression);
}

Bound PlanMatch::OverFirst(const Expression &of_second) const {
	auto copy = of_second.Copy();
	ExpressionIterator::VisitExpressionMutable<BoundColumnRefExpression>(
		copy, [&](BoundColumnRefExpression &column, Bound &) {
			if (auto found = tables.find(column.binding.table_index); found != tables.end()) {
				column.binding.table_index = found->second;
			}
		});
	return copy;
}

void PlanMatch::CompleteFirst() {
	for (auto &[place, expression] : missing) {
		*place = std::move(expression);
		completed.insert(place);
	}
	missing.clear();
}

hash_t ShapeOf(LogicalOperator &plan) {
	auto shape = Hash(uint64_t(plan.type) + (ScanOf(plan) ? reinterpret_cast<uint64_t>(ScanOf(plan)->entry) : 0));
	for (auto &child : plan.children) {
		shape = Hash(shape) ^ ShapeOf(*child);
	}
	return shape;
}

} // namespace lbx
