// Joins on ids. Where the right input has one row for each id, an array by the id gives the partner. Otherwise its rows
// are listed by id, in the order of the value that the first inequality compares, and a left row's partners are a range
// of that list. Pairs come in the order of their left rows.
#include "run.hpp"

namespace lbx::ids {

using namespace duckdb;

namespace {

// Ids index an array while their range has at most so many for each row of both inputs.
constexpr idx_t SLOTS_PER_ROW = 16, SLOTS_MIN = 1 << 16;
// DuckDB's join holds no pairs, so more than these are left to it: in all, and for each row of both inputs.
constexpr idx_t PAIRS_MIN = 1 << 24, PAIRS_PER_ROW = 32;

// One id for all equalities together.
struct JoinKeys {
	JoinKeys(Run &run, const Relation &join, idx_t left_rows, idx_t right_rows) {
		vector<CommonIds> keys;
		vector<bool> matches_null;
		for (auto &comparison : join.comparisons) {
			if (comparison.IsEquality()) {
				keys.push_back(Unify(run, *comparison.left, *comparison.right));
				matches_null.push_back(comparison.type != ExpressionType::COMPARE_EQUAL &&
				                       keys.back().first->has_nulls && keys.back().second->has_nulls);
			}
		}
		if (keys.size() == 1 && !matches_null[0] &&
		    keys[0].second->Span() <= SLOTS_MIN + SLOTS_PER_ROW * (left_rows + right_rows)) {
			held = {keys[0].first, keys[0].second};
			std::tie(left, right, low, span) =
				std::tuple(held[0]->Data(), held[1]->Data(), held[1]->low, held[1]->Span());
			return;
		}
		vector<IdsPtr> both;
		for (auto &key : keys) {
			both.push_back(Concatenate(run, key));
		}
		held = {NumberGroups(run, both, left_rows + right_rows).numbers};
		auto numbers = held[0]->Data() + left_rows;
		for (idx_t i = 0; i < keys.size(); i++) {
			auto ids = keys[i].second->Data();
			for (idx_t row = 0; !matches_null[i] && keys[i].second->has_nulls && row < right_rows; row++) {
				numbers[row] = ids[row] ? numbers[row] : 0;
			}
		}
		std::tie(left, right, low, span) = std::tuple(held[0]->Data(), numbers, 1, held[0]->high);
	}

	const uint32_t *left, *right;
	uint32_t low, span;
	vector<IdsPtr> held;
};

// The slot of an id. NULL, and an id that the right input lacks, have the last.
struct Slots {
	explicit Slots(const JoinKeys &keys) : low(keys.low), last(keys.span) {}
	uint32_t operator()(uint32_t id) const { return std::min(id - low, last); }
	const uint32_t low, last;
};

// Null if an id has several rows, unless any of them will do.
IdsPtr FindOnlyPartners(Run &run, const JoinKeys &keys, idx_t left_rows, idx_t right_rows, bool takes_any) {
	Slots slot(keys);
	auto table = run.Allocate<uint32_t>(keys.span + 1, true);
	auto by_slot = table.Data();
	for (idx_t row = 0; row < right_rows; row++) {
		auto own = slot(keys.right[row]);
		if (!takes_any && by_slot[own] && own != slot.last) {
			return nullptr;
		}
		by_slot[own] = row + 1;
	}
	by_slot[slot.last] = 0;
	auto partners = run.NewRows(left_rows, right_rows, true);
	run.ForRanges(left_rows, [&](idx_t start, idx_t end, idx_t) {
		std::transform(keys.left + start, keys.left + end, partners->Data() + start,
		               [slot, by_slot](uint32_t id) { return by_slot[slot(id)]; });
	});
	partners->has_nulls = std::count(partners->Data(), partners->Data() + left_rows, 0) > 0;
	return partners;
}

// left < right, left <= right, left > right or left >= right.
struct Inequality {
	// Whether the right value comes before the first that passes, or before the first that fails.
	bool Precedes(int64_t right_value, int64_t left_value) const {
		return counts_equal ? right_value <= left_value : right_value < left_value;
	}
	bool Holds(idx_t row, idx_t member) const {
		return Precedes(listed->Data<int64_t>()[member], left->Data<int64_t>()[row]) != is_lower_bound;
	}
	// It has no branch to mispredict.
	uint32_t Search(uint32_t first, uint32_t count, int64_t value) const {
		auto values = listed->Data<int64_t>();
		for (; count > 1; count -= count / 2) {
			first += count / 2 & -uint32_t(Precedes(values[first + count / 2 - 1], value));
		}
		return first + (count & Precedes(values[first], value));
	}

	ValuesPtr left, right;
	bool is_lower_bound, counts_equal;
	// The right values in the order of the lists, and whether they ascend in each.
	ValuesPtr listed;
	bool is_sorted = true;
};

class PartnerLists {
public:
	PartnerLists(Run &run, const Relation &join, const JoinKeys &keys, idx_t left_rows, idx_t right_rows)
		: run(run), kind(join.kind), keys(keys), slot(keys), left_rows(left_rows), right_rows(right_rows) {
		for (auto &own : join.comparisons) {
			if (!own.IsEquality()) {
				bool is_less = own.type == ExpressionType::COMPARE_LESSTHAN;
				inequalities.push_back({Widened(run, run.ValuesOf(*own.left)), Widened(run, run.ValuesOf(*own.right)),
				                        is_less || own.type == ExpressionType::COMPARE_LESSTHANOREQUALTO,
				                        is_less || own.type == ExpressionType::COMPARE_GREATERTHANOREQUALTO});
			}
		}
		List();
		if (!inequalities.empty()) {
			Sort();
		}
	}

	void Pair(Rows &result) {
		auto firsts = run.Allocate<uint32_t>(left_rows), counts = run.Allocate<uint32_t>(left_rows);
		run.ForRanges(left_rows,
		              [&](idx_t start, idx_t end, idx_t) { FindRanges(start, end, firsts.Data(), counts.Data()); });
		if (kind == Relation::ANY_JOIN) {
			result.of_inputs[1] = TakeAny(firsts.Data(), counts.Data());
			return;
		}
		bool keeps_all = kind != Relation::INNER_JOIN;
		auto most = std::accumulate(counts.Data(), counts.Data() + left_rows, keeps_all ? left_rows : idx_t(0));
		if (most > MaxValue(PAIRS_MIN, PAIRS_PER_ROW * (left_rows + right_rows))) {
			throw InvalidInputException("a join has too many pairs to be held together");
		}
		// Short lists are copied whole, so that no branch depends on their length.
		constexpr idx_t COPIED = 8;
		auto lefts = run.NewRows(most + COPIED, left_rows, false),
			 rights = run.NewRows(most + COPIED, right_rows, keeps_all);
		auto left = lefts->Data(), right = rights->Data();
		bool is_decided = IsDecided();
		idx_t count = 0;
		for (idx_t row = 0; row < left_rows; row++) {
			idx_t first = firsts.Data()[row], partners = counts.Data()[row], before = count;
			if (is_decided && partners <= COPIED) {
				std::fill_n(left + count, COPIED, row + 1);
				memcpy(right + count, members->Data() + first, COPIED * sizeof(uint32_t));
				count += partners;
			} else {
				for (idx_t member = first; member < first + partners; member++) {
					std::tie(left[count], right[count]) = std::tuple(row + 1, members->Data()[member]);
					count += is_decided || Passes(row, member);
				}
			}
			if (keeps_all && count == before) {
				std::tie(left[count], right[count]) = std::tuple(row + 1, 0);
				count++;
			}
		}
		result.count = lefts->count = rights->count = count;
		std::tie(result.of_inputs[0], result.of_inputs[1]) = std::tie(lefts, rights);
	}

private:
	// A counting sort of the right rows that can have a partner.
	void List() {
		auto slots = run.Allocate<uint32_t>(right_rows);
		auto own = slots.Data();
		std::transform(keys.right, keys.right + right_rows, own, slot);
		for (auto &inequality : inequalities) {
			auto present = inequality.right->Present();
			for (idx_t row = 0; present && row < right_rows; row++) {
				own[row] = present[row] ? own[row] : slot.last;
			}
		}
		starts = run.Allocate<uint32_t>(slot.last + 3, true);
		auto next = starts.Data() + 1;
		std::for_each(own, own + right_rows, [next](uint32_t place) { next[place + 1]++; });
		std::partial_sum(next, next + slot.last + 2, next);
		members = run.NewRows(right_rows + 8, right_rows, false);
		auto rows = members->Data();
		for (idx_t row = 0; row < right_rows; row++) {
			rows[next[own[row]]++] = row + 1;
		}
		members->count = next[slot.last] = starts.Data()[slot.last];
	}

	// Calls `visit` with the bounds of each list whose values do not ascend.
	template <class Visit>
	void EachUnsorted(const Values &listed, Visit visit) const {
		auto values = listed.Data<int64_t>();
		for (auto bounds = starts.Data(); bounds < starts.Data() + slot.last; bounds++) {
			if (!std::is_sorted(values + bounds[0], values + bounds[1])) {
				visit(bounds[0], bounds[1]);
			}
		}
	}

	void Sort() {
		auto &first = inequalities[0];
		auto rows = members->Data();
		auto by_row = first.right->Data<int64_t>() - 1;
		bool was_sorted = true;
		EachUnsorted(*(first.listed = Gather(run, first.right, members)), [&](idx_t start, idx_t end) {
			run.CheckInterrupt();
			std::sort(rows + start, rows + end,
			          [&](uint32_t a, uint32_t b) { return std::tie(by_row[a], a) < std::tie(by_row[b], b); });
			was_sorted = false;
		});
		for (idx_t i = was_sorted; i < inequalities.size(); i++) {
			auto &own = inequalities[i];
			EachUnsorted(*(own.listed = Gather(run, own.right, members)), [&](idx_t, idx_t) { own.is_sorted = false; });
		}
	}

	void FindRanges(idx_t start, idx_t end, uint32_t *firsts, uint32_t *counts) const {
		for (idx_t row = start; row < end; row++) {
			auto bounds = starts.Data() + slot(keys.left[row]);
			std::tie(firsts[row], counts[row]) = std::tuple(bounds[0], bounds[1] - bounds[0]);
		}
		for (auto &own : inequalities) {
			auto values = own.left->Data<int64_t>();
			auto present = own.left->Present();
			for (idx_t row = start; row < end; row++) {
				uint32_t first = firsts[row], count = !present || present[row] ? counts[row] : 0;
				if (own.is_sorted) {
					auto preceding = own.Search(first, count, values[row]) - first;
					firsts[row] = own.is_lower_bound ? first + preceding : first;
					count = own.is_lower_bound ? count - preceding : preceding;
				}
				counts[row] = count;
			}
		}
	}

	// Whether all rows of a range are partners.
	bool IsDecided() const {
		return std::all_of(inequalities.begin(), inequalities.end(), [](auto &own) { return own.is_sorted; });
	}

	bool Passes(idx_t row, idx_t member) const {
		run.CheckInterrupt();
		return std::all_of(inequalities.begin(), inequalities.end(),
		                   [&](auto &own) { return own.is_sorted || own.Holds(row, member); });
	}

	IdsPtr TakeAny(const uint32_t *firsts, const uint32_t *counts) {
		auto partners = run.NewRows(left_rows, right_rows, true);
		bool is_decided = IsDecided();
		for (idx_t row = 0; row < left_rows; row++) {
			idx_t member = firsts[row], end = member + counts[row];
			while (!is_decided && member < end && !Passes(row, member)) {
				member++;
			}
			partners->Data()[row] = members->Data()[member] & -uint32_t(member < end);
		}
		return partners;
	}

	Run &run;
	const Relation::Kind kind;
	const JoinKeys &keys;
	const Slots slot;
	const idx_t left_rows, right_rows;
	vector<Inequality> inequalities;
	// The right rows by slot, and where each slot's begin.
	shared_ptr<Ids> members;
	Array<uint32_t> starts;
};

} // namespace

RowsPtr Join(Run &run, const Relation &join) {
	auto left_rows = run.RowsOf(*join.inputs[0]).count, right_rows = run.RowsOf(*join.inputs[1]).count;
	JoinKeys keys(run, join, left_rows, right_rows);
	auto result = make_shared_ptr<Rows>();
	result->count = left_rows;
	auto &comparisons = join.comparisons;
	auto &partners = result->of_inputs[1];
	if (std::all_of(comparisons.begin(), comparisons.end(), [](auto &own) { return own.IsEquality(); })) {
		partners = FindOnlyPartners(run, keys, left_rows, right_rows, join.kind == Relation::ANY_JOIN);
	}
	if (!partners) {
		PartnerLists(run, join, keys, left_rows, right_rows).Pair(*result);
	} else if (join.kind == Relation::INNER_JOIN && partners->has_nulls) {
		auto kept = ListRows(run, Gather(run, PresencePtr(), partners)->Data(), nullptr, left_rows);
		auto found = run.NewRows(kept->count, right_rows, false);
		std::transform(kept->Data(), kept->Data() + kept->count, found->Data(),
		               [all = partners->Data() - 1](uint32_t row) { return all[row]; });
		std::tie(result->count, result->of_inputs[0], partners) = std::tie(kept->count, kept, found);
	}
	if (join.kind == Relation::SINGLE_JOIN && result->count > left_rows) {
		throw InvalidInputException("more than one row returned by a subquery used as an expression");
	}
	return result;
}

ValuesPtr Mark(Run &run, const Column &column) {
	auto partners = run.IdsOf(*column.arguments[0]);
	auto count = partners->count;
	auto marks = run.NewValues(LogicalType::BOOLEAN, count);
	auto truths = marks->Data<uint8_t>();
	std::transform(partners->Data(), partners->Data() + count, truths, [](uint32_t row) { return row != 0; });
	auto others = column.of ? run.RowsOf(*column.of->inputs[1]).count : 0;
	if (others == 0) {
		return marks;
	}
	auto &equality = column.of->comparisons[0];
	if (auto right = run.PresenceOf(*equality.right); right && memchr(right->Data(), 0, others)) {
		marks->presence = Gather(run, PresencePtr(), partners);
	} else {
		marks->presence = run.PresenceOf(*equality.left);
	}
	return marks;
}

} // namespace lbx::ids
