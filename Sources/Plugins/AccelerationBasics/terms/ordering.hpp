// The rows of each key in their order, as the kernels sort them by the key's ids. One operator serves window functions
// over partitions, DISTINCT ON, and the first n rows of each key. It reads other columns only for the rows it gives.
//
// It is planned as an EpochAggregate, whose keys are the partition and whose only measure is the first sort key. So it
// shares a page's selections, and is subject to the same limits.
#pragma once
#include "aggregate.hpp"

namespace lbx {

// Its expressions are over the relation's columns, as terms are.
struct Ordering {
	struct Output {
		enum Kind : uint8_t {
			VALUE,
			ROW_NUMBER,
			RANK,
			DENSE_RANK,
			// The value of another row: `offset` rows on, the partition's first, or the frame's last.
			SHIFTED,
			FIRST,
			LAST,
			// Over the frame.
			COUNT,
			SUM,
			MIN,
			MAX
		} kind;
		LogicalType type;
		Bound value;
		// A frame begins with its partition.
		enum End : uint8_t { ROW, PEERS, PARTITION } end = ROW;
		int64_t offset = 0;
		// Where there is no such row.
		duckdb::Value otherwise = duckdb::Value();
	};

	unique_ptr<Ordering> Copy() const;
	void EachExpression(const std::function<void(Bound &)> &visit);
	// Whether the kernels sort by the first key itself, a time or a number. Otherwise they get its SortPrefixOf.
	bool HasWholeFirstKey() const;
	// Equal only for equal results over the same rows and keys.
	string Signature(const ExpressionSettings &settings) const;

	vector<duckdb::BoundOrderByNode> orders;
	// If not 0, only so many rows of each key are needed. It gives their peers too, unless it `picks_one`.
	idx_t rank_max = 0;
	bool picks_one = false;
	vector<Output> outputs;
};

} // namespace lbx
