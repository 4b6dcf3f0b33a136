// pg_trgm: how alike two texts are, by the share of their groups of three characters that both have.
#include "trigrams.hpp"
#include "../binding.hpp"
#include "../text/characters.hpp"
#include "../../dialect.hpp"
#include "../rows.hpp"
#include "../running_call.hpp"

#include "duckdb/planner/expression/bound_comparison_expression.hpp"
#include "duckdb/planner/expression/bound_constant_expression.hpp"

namespace lbx {

using namespace duckdb;

namespace {

constexpr Trigram TRIGRAM_BLANK = ' ';
constexpr int TRIGRAM_BITS = 21;
constexpr Trigram TRIGRAM_CHARACTER = (1 << TRIGRAM_BITS) - 1;

bool BeginsWord(Trigram trigram) {
	return trigram >> TRIGRAM_BITS == (TRIGRAM_BLANK << TRIGRAM_BITS | TRIGRAM_BLANK);
}

bool EndsWord(Trigram trigram) {
	return (trigram & TRIGRAM_CHARACTER) == TRIGRAM_BLANK;
}

vector<Trigram> TrigramSet(vector<Trigram> all) {
	std::sort(all.begin(), all.end());
	all.erase(std::unique(all.begin(), all.end()), all.end());
	return all;
}

float SharedPart(idx_t shared, idx_t all) {
	return shared ? float(shared) / float(all) : 0;
}

float Likeness(const Row &row) {
	auto left = TrigramSet(TrigramsOf(row.Text(0))), right = TrigramSet(TrigramsOf(row.Text(1)));
	idx_t shared = std::count_if(left.begin(), left.end(), [&](Trigram one) { return std::binary_search(right.begin(), right.end(), one); });
	return SharedPart(shared, left.size() + right.size() - shared);
}

// Of the first text and the stretch of the second that is most like it, which under `is_strict` is made of whole words.
float LikenessOfStretch(const Row &row, bool is_strict, ExpressionState &state) {
	auto wanted = TrigramSet(TrigramsOf(row.Text(0))), text = TrigramsOf(row.Text(1)), kinds = TrigramSet(text);
	vector<idx_t> kind_at;
	vector<bool> is_wanted;
	for (auto trigram : text) {
		kind_at.push_back(std::lower_bound(kinds.begin(), kinds.end(), trigram) - kinds.begin());
		is_wanted.push_back(std::binary_search(wanted.begin(), wanted.end(), trigram));
	}
	// The beginning of the last stretch in which each was counted.
	vector<idx_t> counted(kinds.size(), text.size());
	float best = 0;
	for (idx_t first = 0; first < text.size(); first++) {
		if (!(is_strict ? BeginsWord(text[first]) : is_wanted[first])) {
			continue;
		}
		StopIfCancelled(&state);
		// A stretch ends where it could not be the best even if all that is wanted came next.
		for (idx_t last = first, shared = 0, all = wanted.size(); last < text.size() && SharedPart(wanted.size(), all) > best; last++) {
			if (std::exchange(counted[kind_at[last]], first) != first) {
				(is_wanted[last] ? shared : all)++;
			}
			if (!is_strict || EndsWord(text[last])) {
				best = std::max(best, SharedPart(shared, all));
			}
		}
	}
	return best;
}

Value ShownTrigrams(const Row &row) {
	vector<std::optional<string>> shown;
	for (auto trigram : TrigramSet(TrigramsOf(row.Text(0)))) {
		string text;
		for (int shift = 2 * TRIGRAM_BITS; shift >= 0; shift -= TRIGRAM_BITS) {
			char bytes[4];
			int size = 0;
			Utf8Proc::CodepointToUtf8(int(trigram >> shift & TRIGRAM_CHARACTER), size, bytes);
			text.append(bytes, size);
		}
		shown.push_back(text);
	}
	return TextList(shown);
}

// The operators of a measure, in the order of DialectState's thresholds. Those that point to the right take the texts the other way round.
struct Measure {
	const char *function;
	const char *tests[2];
	const char *distances[2];
};
constexpr Measure MEASURES[] = {
	{"lbx_similarity", {"%"}, {"<->"}}, {"lbx_word_similarity", {"<%", "%>"}, {"<<->", "<->>"}}, {"lbx_strict_word_similarity", {"<<%", "%>>"}, {"<<<->", "<->>>"}}};

template <int MEASURE, int SIDE, bool IS_TEST>
Bound BindMeasure(FunctionBindExpressionInput &input) {
	auto likeness = OwnCall(input.context, MEASURES[MEASURE].function, Arguments(std::move(input.children[SIDE]), std::move(input.children[1 - SIDE])));
	if (!IS_TEST) {
		return EngineCall(input.context, "-", Arguments(Bound(make_uniq<BoundConstantExpression>(Value::FLOAT(1))), std::move(likeness)));
	}
	auto threshold = make_uniq<BoundConstantExpression>(Value::DOUBLE(DialectState::Of(input.context)->likeness[MEASURE]));
	return make_uniq<BoundComparisonExpression>(ExpressionType::COMPARE_GREATERTHANOREQUALTO, CastTo(input.context, std::move(likeness), LogicalType::DOUBLE),
	                                            std::move(threshold));
}

template <int MEASURE, int SIDE>
void AddMeasure(Functions &functions) {
	ScalarFunction test(MEASURES[MEASURE].tests[SIDE], {TEXT, TEXT}, LogicalType::BOOLEAN, nullptr);
	test.SetBindExpressionCallback(BindMeasure<MEASURE, SIDE, true>);
	functions.Add(test);
	ScalarFunction distance(MEASURES[MEASURE].distances[SIDE], {TEXT, TEXT}, LogicalType::FLOAT, nullptr);
	distance.SetBindExpressionCallback(BindMeasure<MEASURE, SIDE, false>);
	// The engine has <-> of vectors.
	MEASURE == 0 ? functions.Replace(distance) : functions.Add(distance);
}

} // namespace

vector<Trigram> TrigramsOf(std::string_view text, bool is_pattern) {
	vector<Trigram> all;
	Trigram last = 0;
	idx_t length = 0;
	auto add = [&](Trigram character) {
		last = (last << TRIGRAM_BITS | character) & ((Trigram(1) << 3 * TRIGRAM_BITS) - 1);
		if (!is_pattern || (length >= 3 && character != TRIGRAM_BLANK)) {
			all.push_back(last);
		}
	};
	for (idx_t byte = 0; byte <= text.size(); byte = NextCharacter(text, byte)) {
		CheckRunningCall(all.size() * sizeof(Trigram));
		if (int size = 0; byte < text.size() && IsWord(text, byte)) {
			last = length++ ? last : TRIGRAM_BLANK << TRIGRAM_BITS | TRIGRAM_BLANK;
			add(Utf8Proc::CodepointToLower(Utf8Proc::UTF8ToCodepoint(text.data() + byte, size)));
		} else if (length) {
			add(TRIGRAM_BLANK);
			length = 0;
		}
	}
	return all;
}

void AddTrigrams(Functions &functions) {
	functions.Add(Each("lbx_trigrams", {TEXT}, TEXTS, ShownTrigrams));
	functions.Add(Each(MEASURES[0].function, {TEXT, TEXT}, LogicalType::FLOAT, Likeness));
	for (bool is_strict : {false, true}) {
		functions.Add(
			ScalarFunction(MEASURES[1 + is_strict].function, {TEXT, TEXT}, LogicalType::FLOAT, [is_strict](DataChunk &input, ExpressionState &state, Vector &result) {
				RunRows(
					input, result, [&](const Row &row) { return LikenessOfStretch(row, is_strict, state); }, false);
			}));
	}
	AddMeasure<0, 0>(functions);
	AddMeasure<1, 0>(functions);
	AddMeasure<1, 1>(functions);
	AddMeasure<2, 0>(functions);
	AddMeasure<2, 1>(functions);
}

} // namespace lbx
