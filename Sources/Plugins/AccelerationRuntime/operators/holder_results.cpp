// What the worker with the session does with the partials of a spread dataset's holders before its plan merges them.
// Both functions need a group's rows from all holders together, which the keys tell exactly (`has_exact_keys`).
#include "operators.hpp"

#include <map>

namespace lbx {
using namespace duckdb;

namespace {

// The group of each row of each partial. None of these has more rows than a vector.
struct RowGroups {
	RowGroups(const EpochAggregate &aggregate, const vector<KernelResult> &answers) {
		auto types = aggregate.Types();
		types.resize(aggregate.key_count);
		Grouping grouping(types);
		for (auto &answer : answers) {
			auto &rows = answer.partial->rows;
			DataChunk keys;
			for (idx_t i = 0; i < aggregate.key_count; i++) {
				keys.data.emplace_back(rows.data[i]);
			}
			keys.SetCardinality(rows.size());
			auto &own = numbers.emplace_back(rows.size());
			if (!grouping.Number(keys, rows.size(), own.data())) {
				std::fill(own.begin(), own.end(), uint32_t(own[0]));
			}
		}
		count = grouping.Count();
	}

	vector<std::vector<uint32_t>> numbers;
	idx_t count;
};

// By group.
vector<vector<string_t>> ListsOf(const vector<KernelResult> &answers, const RowGroups &groups, idx_t column) {
	vector<vector<string_t>> lists(groups.count);
	for (idx_t i = 0; i < answers.size(); i++) {
		auto blobs = FlatVector::GetData<string_t>(answers[i].partial->rows.data[column]);
		for (idx_t row = 0; row < groups.numbers[i].size(); row++) {
			lists[groups.numbers[i][row]].push_back(blobs[row]);
		}
	}
	return lists;
}

// The plan adds a group's counts up, so only its first row has one.
vector<Vector> FinishCounts(ClientContext &context, vector<vector<string_t>> lists, const RowGroups &groups,
                            const LogicalType &input) {
	vector<Vector> columns;
	for (auto &numbers : groups.numbers) {
		auto counts = FlatVector::GetData<int64_t>(columns.emplace_back(LogicalType::BIGINT, numbers.size()));
		for (idx_t row = 0; row < numbers.size(); row++) {
			counts[row] = CountDistinctValues(context, std::exchange(lists[numbers[row]], {}), input);
		}
	}
	return columns;
}

// The plan takes any of a group's rows, so all have its quantile.
vector<Vector> FinishQuantiles(ClientContext &context, const vector<vector<string_t>> &lists, const RowGroups &groups,
                               const Statistic &statistic, const LogicalType &input) {
	vector<std::optional<QuantileNeighbours>> found;
	for (auto &own : lists) {
		if (context.interrupted) {
			throw InterruptException();
		}
		found.push_back(FindQuantile(own, statistic.quantile, input));
	}
	vector<Vector> columns;
	for (auto &numbers : groups.numbers) {
		std::vector<lbx_kernel_value> values;
		std::vector<double> weights;
		bool nulls[STANDARD_VECTOR_SIZE];
		for (auto group : numbers) {
			auto neighbours = found[group].value_or(QuantileNeighbours{});
			nulls[values.size()] = !found[group];
			values.push_back(neighbours.values);
			weights.push_back(neighbours.weight);
		}
		WriteQuantiles(context, {values.data(), nulls, weights.data()}, numbers.size(), input,
		               columns.emplace_back(statistic.type, numbers.size()));
	}
	return columns;
}

} // namespace

void FinishValueLists(ClientContext &context, const EpochAggregate &aggregate, vector<KernelResult> &answers) {
	RowGroups groups(aggregate, answers);
	vector<vector<Vector>> finished(aggregate.outputs.size());
	for (idx_t column = aggregate.key_count; column < aggregate.outputs.size(); column++) {
		auto &term = aggregate.terms[aggregate.outputs[column]];
		auto &input = aggregate.kernel->measure_inputs[column - aggregate.key_count].second;
		if (term.role == LBX_DISTINCT) {
			finished[column] = FinishCounts(context, ListsOf(answers, groups, column), groups, input);
		} else if (term.role == LBX_STATISTIC) {
			finished[column] =
				FinishQuantiles(context, ListsOf(answers, groups, column), groups, *term.statistic, input);
		}
	}
	for (idx_t i = 0; i < answers.size(); i++) {
		auto &rows = answers[i].partial->rows;
		auto partial = make_shared_ptr<Partial>();
		for (idx_t column = 0; column < finished.size(); column++) {
			partial->rows.data.emplace_back(finished[column].empty() ? rows.data[column] : finished[column][i]);
		}
		partial->Finish(rows.size());
		answers[i].partial = std::move(partial);
	}
}

// The threshold test of Cao and Wang's TPUT (2004). A group that a holder has left out counts at most as much there as
// the least that it has sent. If even so no such group reaches the last place of the top, the top's counts are whole.
bool HasWholeTop(const EpochAggregate &aggregate, const vector<KernelResult> &answers, idx_t sent) {
	auto counts_of = [&](const KernelResult &answer) {
		return FlatVector::GetData<int64_t>(answer.partial->rows.data[aggregate.key_count + aggregate.top.measure]);
	};
	struct Holder {
		idx_t rows = 0;
		int64_t least = INT64_MAX;
	};
	std::map<idx_t, Holder> holders;
	for (auto &answer : answers) {
		auto &holder = holders[answer.step.GetIndex()];
		auto rows = answer.partial->rows.size();
		holder.rows += rows;
		holder.least = MinValue(holder.least, *std::min_element(counts_of(answer), counts_of(answer) + rows));
	}
	// -1 for a holder that has sent all its groups.
	auto bound_of = [&](const Holder &holder) { return holder.rows < sent ? -1 : holder.least; };
	int64_t unsent = 0, cut_holders = 0;
	for (auto &[number, holder] : holders) {
		unsent += MaxValue<int64_t>(bound_of(holder), 0);
		cut_holders += bound_of(holder) >= 0;
	}
	if (cut_holders == 0) {
		return true;
	}
	struct Group {
		int64_t seen, unseen, missing_holders;
		optional_idx last_holder;
	};
	RowGroups numbers(aggregate, answers);
	vector<Group> groups(numbers.count, {0, unsent, cut_holders});
	for (idx_t i = 0; i < answers.size(); i++) {
		auto bound = bound_of(holders[answers[i].step.GetIndex()]);
		for (idx_t row = 0; row < numbers.numbers[i].size(); row++) {
			auto &group = groups[numbers.numbers[i][row]];
			group.seen += counts_of(answers[i])[row];
			// A holder's partials are neighbours.
			if (bound >= 0 && !(std::exchange(group.last_holder, answers[i].step) == answers[i].step)) {
				group.unseen -= bound;
				group.missing_holders--;
			}
		}
	}
	if (groups.size() < aggregate.top.count) {
		return false;
	}
	auto last = groups.begin() + (aggregate.top.count - 1);
	std::nth_element(groups.begin(), last, groups.end(), [](auto &a, auto &b) { return a.seen > b.seen; });
	auto is_settled = [&](const Group &group) {
		return group.missing_holders == 0 || group.seen + group.unseen < last->seen;
	};
	return unsent < last->seen && std::all_of(groups.begin(), groups.end(), is_settled);
}

} // namespace lbx
