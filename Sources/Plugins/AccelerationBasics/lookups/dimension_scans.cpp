// Reads the rows of a dimension that pass its conditions. The bounds of row groups and the indexes of the scan kernels
// only rule rows out: every condition is still evaluated for those that are left, in its order.
#include "Plugins/DuckDBPostgres/functions/types/long_lists.hpp"
#include "row_evaluator.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// So many rows are indexed, or become a set of keys, in a few milliseconds.
constexpr double SELECTED_ROWS_MAX = 250'000;

// Copies of the conjuncts that compare columns with constants or with each other.
vector<Bound> ComparisonsAmong(const vector<Bound> &own, const Dimension::Conditions &more) {
	vector<Bound> parts;
	for (auto &condition : own) {
		parts.push_back(condition->Copy());
	}
	for (auto condition : more) {
		parts.push_back(condition->Copy());
	}
	Normalize(parts);
	auto is_other = [](const Bound &part) {
		lbx_time_range range;
		return part->IsScalar() || !(ComparesColumns(*part) || RangeOf(*part, false, range).IsValid());
	};
	parts.erase(std::remove_if(parts.begin(), parts.end(), is_other), parts.end());
	return parts;
}

vector<idx_t> GroupsThatMayPass(const Snapshot &rows, const vector<Bound> &comparisons,
                                const vector<idx_t> *among = nullptr) {
	vector<idx_t> groups = among ? *among : vector<idx_t>(rows.GroupCount());
	if (!among) {
		std::iota(groups.begin(), groups.end(), 0);
	}
	for (auto &part : comparisons) {
		lbx_time_range range;
		if (auto column = RangeOf(*part, false, range); column.IsValid()) {
			auto fails = [&](idx_t group) { return !ZoneOf(rows.Group(group), column.GetIndex()).Overlaps(range); };
			groups.erase(std::remove_if(groups.begin(), groups.end(), fails), groups.end());
		}
	}
	return groups;
}

idx_t CountRows(const Snapshot &rows, const vector<idx_t> &groups) {
	idx_t count = 0;
	for (auto group : groups) {
		count += rows.Group(group).rows;
	}
	return MinValue<idx_t>(count, rows.RowCount());
}

// Of `column = 7` or `column IN (…)`, if all values are equally frequent. 1 for another comparison.
double ShareOfPicked(const Expression &comparison, const vector<idx_t> &distinct) {
	auto kind = comparison.GetExpressionType();
	auto list = LongListOf(comparison);
	auto columns = ColumnsOf(comparison);
	if ((kind != ExpressionType::COMPARE_EQUAL && kind != ExpressionType::COMPARE_IN && !list) || columns.size() != 1) {
		return 1;
	}
	double values = list ? list->size()
	                : kind == ExpressionType::COMPARE_IN
	                    ? comparison.Cast<BoundOperatorExpression>().children.size() - 1
	                    : 1;
	return MinValue(1.0, values / MaxValue<idx_t>(distinct[*columns.begin()], 1));
}

} // namespace

idx_t RowsThatMayPass(const Snapshot &rows, const Dimension::Conditions &conditions) {
	return CountRows(rows, GroupsThatMayPass(rows, ComparisonsAmong({}, conditions)));
}

idx_t Dimension::ScannedRows(const Conditions &more) const {
	auto snapshot = Rows();
	return CountRows(*snapshot, GroupsThatMayPass(*snapshot, ComparisonsAmong(conditions, more)));
}

std::pair<int64_t, int64_t> Dimension::ScannedRange(const Conditions &more, column_t column) const {
	auto snapshot = Rows();
	std::pair range(INT64_MAX, INT64_MIN);
	for (auto group : GroupsThatMayPass(*snapshot, ComparisonsAmong(conditions, more))) {
		auto zone = ZoneOf(snapshot->Group(group), column);
		range = {MinValue(range.first, zone.min), MaxValue(range.second, zone.max)};
	}
	return range;
}

bool Dimension::IsSelective(ClientContext &context, const Conditions &more, idx_t scanned_rows_max) const {
	auto snapshot = Rows();
	auto comparisons = ComparisonsAmong(conditions, more);
	auto scanned = CountRows(*snapshot, GroupsThatMayPass(*snapshot, comparisons));
	double share = 1;
	for (auto &comparison : comparisons) {
		share *= ShareOfPicked(*comparison, distinct);
	}
	if (share == 1 || share * scanned > SELECTED_ROWS_MAX) {
		return false;
	}
	return scanned <= scanned_rows_max ||
	       (hides_rows ? idx_t(share * scanned) : FindCandidates(context, more).count) <= scanned_rows_max;
}

CandidateRows Dimension::FindCandidates(ClientContext &context, const Conditions &more,
                                        const vector<idx_t> *groups) const {
	auto snapshot = Rows();
	auto comparisons = ComparisonsAmong(conditions, more);
	CandidateRows candidates{GroupsThatMayPass(*snapshot, comparisons, groups)};
	if (!comparisons.empty() && snapshot->IsOfTable() == (facts != nullptr)) {
		candidates.found = find_dimension_rows(context, snapshot, facts, std::move(comparisons), candidates.groups);
	}
	for (auto group : candidates.groups) {
		auto found = candidates.found.find(group);
		candidates.count += found == candidates.found.end() ? snapshot->Group(group).rows : found->second.size();
	}
	return candidates;
}

void Dimension::Scan(ClientContext &context, const Conditions &more, const vector<const Expression *> &outputs,
                     const Visitor &visit) const {
	ScanCandidates(context, FindCandidates(context, more), more, outputs, visit);
}

void Dimension::ScanCandidates(ClientContext &context, const CandidateRows &candidates, const Conditions &more,
                               const vector<const Expression *> &outputs, const Visitor &visit) const {
	auto snapshot = Rows();
	std::deque<RowEvaluator> filters;
	for (auto &condition : conditions) {
		filters.emplace_back(context, *snapshot, Conditions{condition.get()});
	}
	for (auto condition : more) {
		filters.emplace_back(context, *snapshot, Conditions{condition});
	}
	RowEvaluator results(context, *snapshot, outputs);
	auto budget = ScanBudget::Of(context);
	sel_t selected[STANDARD_VECTOR_SIZE], places[STANDARD_VECTOR_SIZE];
	for (auto group : candidates.groups) {
		auto &own = snapshot->Group(group);
		auto found = candidates.found.find(group);
		auto listed = found == candidates.found.end() ? nullptr : &found->second;
		budget->Note(listed ? listed->size() : own.rows);
		for (idx_t start = 0, end = listed ? listed->size() : own.rows; start < end; start += STANDARD_VECTOR_SIZE) {
			if (context.interrupted) {
				throw InterruptException();
			}
			idx_t count = MinValue<idx_t>(STANDARD_VECTOR_SIZE, end - start);
			listed ? void(std::copy_n(listed->data() + start, count, selected))
				   : std::iota(selected, selected + count, start);
			if (own.visible) {
				auto is_hidden = [&](sel_t row) { return !(own.visible[row / 64] >> row % 64 & 1); };
				count = std::remove_if(selected, selected + count, is_hidden) - selected;
			}
			for (auto &filter : filters) {
				count = count > 0 ? filter.Select(group, selected, count) : 0;
			}
			std::transform(selected, selected + count, places, [&](sel_t row) { return group * GROUP_PLACES + row; });
			bool goes_on = count == 0 || visit(results.Evaluate(group, selected, count), places);
			snapshot->CheckMemory(group);
			if (!goes_on) {
				return;
			}
		}
	}
}

} // namespace lbx
