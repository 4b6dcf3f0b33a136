// Brings the ids of two columns into one key domain, for a join or a merge. In the order of their cost:
//
// - Dense integers are shifted.
// - The ids of one dictionary are translated into those of the other. Between stored dictionaries that is kept.
// - Otherwise the value of each distinct id is fetched and hashed.
#include "run.hpp"

namespace lbx::ids {

using namespace duckdb;

namespace {

// Integers serve as their own ids if their range has at most so many values: in all, or for each row.
constexpr idx_t DENSE_SPAN_MIN = 1 << 16, DENSE_SPAN_PER_ROW = 16, SPAN_MAX = 1 << 30;

IdsPtr Shifted(Run &run, const IdsPtr &ids, int64_t first) {
	uint32_t shift = *ids->meaning.first - first;
	if (shift == 0) {
		return ids;
	}
	auto result = run.NewIds(ids->count);
	std::tie(result->low, result->high) = std::tuple(ids->low + shift, ids->high + shift);
	result->has_nulls = ids->has_nulls;
	std::transform(ids->Data(), ids->Data() + ids->count, result->Data(),
	               [shift](uint32_t id) { return id ? id + shift : 0; });
	return result;
}

// Returns the source's ids in the target's dictionary. Where that lacks a value, they have no meaning any more.
IdsPtr Translated(Run &run, const Ids &source, const Ids &target) {
	auto &from = source.meaning.domain->given, &to = target.meaning.domain->given;
	auto result = run.NewIds(source.count);
	auto ids = result->Data();
	run.hashed_keys += from.translate(from.dictionary, to.dictionary, from.is_stored && to.is_stored, source.Data(),
	                                  source.count, ids);
	// NULL and an absent value wrap around to the ends, where they change no bound.
	uint32_t before_least = UINT32_MAX, after_greatest = 1, absent = 0;
	for (idx_t row = 0, count = source.count; row < count; row++) {
		before_least = std::min(before_least, ids[row] - 1);
		after_greatest = std::max(after_greatest, ids[row] + 1);
		absent |= ids[row] == LBX_ABSENT_ID;
	}
	result->has_nulls = source.has_nulls;
	if (after_greatest > 1) {
		std::tie(result->low, result->high) = std::tuple(before_least + 1, after_greatest - 1);
	}
	if (!absent) {
		result->meaning = target.meaning;
		return result;
	}
	uint32_t first_free = MaxValue(result->high, target.high) + 1;
	for (idx_t row = 0; row < source.count; row++) {
		ids[row] = ids[row] == LBX_ABSENT_ID ? first_free + source.Data()[row] - source.low : ids[row];
	}
	result->low = result->IsAllNull() ? first_free : result->low;
	result->high = first_free + source.high - source.low;
	return result;
}

// The stored dictionary of the larger relation is the domain, so that each statement chooses the same.
bool IsBetterDomain(const Domain &a, const Domain &b) {
	auto rank = [](const Domain &own) {
		return std::tuple(own.given.is_stored, own.given.is_stored ? own.relation_rows : own.given.count,
		                  uintptr_t(own.given.dictionary));
	};
	return rank(a) > rank(b);
}

CommonIds UnifyByValues(Run &run, const Column &first, const Column &second) {
	vector<IdsPtr> numbers;
	vector<ValuesPtr> values;
	for (auto column : {&first, &second}) {
		auto ids = run.IdsOf(*column);
		auto groups = NumberGroups(run, {ids}, ids->count);
		run.NoteValues(*column, "it meets a key of no common domain, and each distinct value was hashed");
		values.push_back(run.ValuesAt(*column, groups.first_rows));
		numbers.push_back(groups.numbers);
	}
	auto interned = Intern(run, values);
	auto behind = run.NewIds(numbers[1]->count);
	std::transform(numbers[1]->Data(), numbers[1]->Data() + behind->count, behind->Data(),
	               [before = values[0]->count](uint32_t number) { return number + before; });
	return {Gather(run, interned, numbers[0]), Gather(run, interned, behind), interned->meaning};
}

} // namespace

IdsPtr IdsOfValues(Run &run, const ValuesPtr &values) {
	if (KindOf(values->type) != LBX_VALUE_INTEGER) {
		return Intern(run, {values});
	}
	auto wide = Widened(run, values);
	auto bounds = BoundsOf(*wide);
	auto span = MaxValue<__int128>(__int128(bounds.second) - bounds.first + 1, 0);
	if (span > std::clamp(values->count * DENSE_SPAN_PER_ROW, DENSE_SPAN_MIN, SPAN_MAX)) {
		return Intern(run, {values});
	}
	auto ids = run.NewIds(values->count);
	std::tie(ids->high, ids->has_nulls, ids->meaning.first) = std::tuple(span, bool(values->presence), bounds.first);
	auto integers = wide->Data<uint64_t>();
	auto present = wide->Present();
	auto result = ids->Data();
	for (idx_t row = 0, count = values->count; row < count; row++) {
		result[row] = !present || present[row] ? integers[row] - uint64_t(bounds.first) + 1 : 0;
	}
	return ids;
}

void CommonIds::Describe(Ids &result) const {
	auto &a = first->IsAllNull() ? *second : *first, &b = second->IsAllNull() ? a : *second;
	std::tie(result.low, result.high) = std::tuple(MinValue(a.low, b.low), MaxValue(a.high, b.high));
	std::tie(result.has_nulls, result.meaning) = std::tuple(first->has_nulls || second->has_nulls, meaning);
}

CommonIds Unify(Run &run, const Column &first, const Column &second) {
	auto a = run.IdsOf(first), b = run.IdsOf(second);
	if (a->IsAllNull() || b->IsAllNull()) {
		return {a, b, (a->IsAllNull() ? b : a)->meaning};
	}
	if (a->meaning.first && b->meaning.first) {
		auto least = MinValue(*a->meaning.first, *b->meaning.first);
		auto end = MaxValue(__int128(*a->meaning.first) + a->high, __int128(*b->meaning.first) + b->high);
		if (end - least <= SPAN_MAX) {
			return {Shifted(run, a, least), Shifted(run, b, least), {nullptr, least}};
		}
	}
	if (!a->meaning.domain || !b->meaning.domain) {
		return UnifyByValues(run, first, second);
	}
	if (a->meaning.domain->given.dictionary == b->meaning.domain->given.dictionary) {
		return {a, b, a->meaning};
	}
	bool keeps_first = IsBetterDomain(*a->meaning.domain, *b->meaning.domain);
	auto translated = keeps_first ? Translated(run, *b, *a) : Translated(run, *a, *b);
	return {keeps_first ? a : translated, keeps_first ? translated : b, translated->meaning};
}

IdsPtr Concatenate(Run &run, const CommonIds &both) {
	auto result = run.NewIds(both.first->count + both.second->count);
	both.Describe(*result);
	std::copy_n(both.second->Data(), both.second->count,
	            std::copy_n(both.first->Data(), both.first->count, result->Data()));
	return result;
}

} // namespace lbx::ids
