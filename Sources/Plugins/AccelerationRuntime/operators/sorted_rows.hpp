// Rows that the kernels have sorted by their partition and first key, and the window functions that follow from their
// positions. A place names a row in the caller's terms.
#pragma once
#include "operators.hpp"

#include "duckdb/function/create_sort_key.hpp"

namespace lbx {

struct SortedRows {
	using Output = Ordering::Output;
	// The values of all sort keys, for at most a vector of places.
	using KeyReader = std::function<DataChunk &(const uint32_t *places, idx_t count)>;

	// Sorts the peers by all keys. Without `has_more` the kernels have seen the whole of the only key.
	void SettleTies(ClientContext &context, bool has_more, const vector<duckdb::OrderModifiers> &modifiers,
	                const KeyReader &read) const;

	// The position after `row` that has the mark, or the end.
	idx_t EndOf(idx_t row, uint8_t mark) const {
		while (++row < count && !(marks[row] & mark)) {
		}
		return row;
	}

	idx_t EndOfFrame(const Output &output, idx_t row) const {
		return output.end == Output::ROW
		           ? row + 1
		           : EndOf(row, output.end == Output::PEERS ? LBX_ROW_STARTS_PEERS : LBX_ROW_STARTS_GROUP);
	}

	// `write` takes each position and its number or rank.
	template <class Write>
	void Number(Output::Kind kind, Write write) const {
		int64_t position = 0, rank = 0;
		for (idx_t row = 0; row < count; row++) {
			if (marks[row] & LBX_ROW_STARTS_GROUP) {
				position = rank = 0;
			}
			position++;
			if (kind == Output::ROW_NUMBER || marks[row] & LBX_ROW_STARTS_PEERS) {
				rank = kind == Output::DENSE_RANK ? rank + 1 : position;
			}
			write(row, rank);
		}
	}

	// `write` takes each position and the place of the row whose value it gets, or `none`.
	template <class Write>
	void FindOtherRows(const Output &output, uint32_t none, Write write) const {
		for (idx_t row = 0, first = 0, end = 0, frame_end = 0; row < count; row++) {
			if (row == end) {
				std::tie(first, end) = std::tuple(row, EndOf(row, LBX_ROW_STARTS_GROUP));
			}
			frame_end = row < frame_end ? frame_end : EndOfFrame(output, row);
			idx_t other = output.kind == Output::FIRST  ? first
			              : output.kind == Output::LAST ? frame_end - 1
			                                            : row + output.offset;
			write(row, other >= first && other < end ? places[other] : none);
		}
	}

	template <Output::Kind KIND, class State>
	static constexpr State INITIAL_STATE = KIND == Output::MIN   ? INT64_MAX
	                                       : KIND == Output::MAX ? INT64_MIN
	                                                             : 0;

	template <Output::Kind KIND, class State>
	static State Fold(State state, bool is_valid, int64_t given) {
		State value = !is_valid ? INITIAL_STATE<KIND, State> : KIND == Output::COUNT ? 1 : given;
		return KIND == Output::MIN   ? std::min(state, value)
		       : KIND == Output::MAX ? std::max(state, value)
		                             : state + value;
	}

	// `read` gets the positions in turn, sets their value, and returns false for NULL. `write` takes each position, its
	// result, and whether that is not NULL.
	template <Output::Kind KIND, class State, class Read, class Write>
	void Accumulate(const Output &output, Read read, Write write) const {
		constexpr State INITIAL = INITIAL_STATE<KIND, State>;
		State state = INITIAL;
		bool is_set = false;
		uint8_t ends_frame = output.end == Output::PEERS ? LBX_ROW_STARTS_PEERS : LBX_ROW_STARTS_GROUP;
		bool is_of_row = output.end == Output::ROW;
		for (idx_t row = 0, written = 0; row < count; row++) {
			bool begins = marks[row] & LBX_ROW_STARTS_GROUP;
			state = begins ? INITIAL : state;
			int64_t given = 0;
			bool is_valid = read(row, given);
			state = Fold<KIND>(state, is_valid, given);
			is_set = (is_set & !begins) | is_valid | (KIND == Output::COUNT);
			if (is_of_row || row + 1 == count || marks[row + 1] & ends_frame) {
				for (; written <= row; written++) {
					write(written, state, is_set);
				}
			}
		}
	}

	// Only a sum needs more than 64 bits.
	template <class Read, class Write>
	void Accumulate(const Output &output, Read read, Write write) const {
		switch (output.kind) {
		case Output::COUNT:
			return Accumulate<Output::COUNT, int64_t>(output, read, write);
		case Output::SUM:
			return Accumulate<Output::SUM, __int128>(output, read, write);
		case Output::MIN:
			return Accumulate<Output::MIN, int64_t>(output, read, write);
		default:
			return Accumulate<Output::MAX, int64_t>(output, read, write);
		}
	}

	uint32_t *places;
	uint8_t *marks;
	idx_t count;
};

} // namespace lbx
