// What the query engine (the host) asks of the scan kernels: one aggregate over some row groups. It names no type of
// DuckDB. Everything in it is borrowed for the time of the run.
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// The most rows that the host evaluates an expression for at a time.
#define LBX_BLOCK_ROWS 2048

typedef enum lbx_value_kind {
	LBX_VALUE_INTEGER, // signed, up to 64 bits
	LBX_VALUE_WIDE,    // 128 bits
	LBX_VALUE_REAL,    // widened to a double
	LBX_VALUE_TEXT,    // compared by its bytes
	LBX_VALUE_OPAQUE   // only whether it is NULL can be read
} lbx_value_kind;

// An integer in two's complement, a double's bits in `low`, or a text's address and length.
typedef struct lbx_kernel_value {
	uint64_t low, high;
} lbx_kernel_value;

typedef struct lbx_kernel_column {
	lbx_value_kind kind;
	const char *signature; // the same for the same column in every snapshot
	const char *name;
	uint64_t distinct; // estimated, in the whole dataset
} lbx_kernel_column;

// One column of one row group, as in lbx_scan.h. Its arrays may be read after `enter`.
typedef struct lbx_kernel_chunk {
	uint8_t encoding, width;
	bool has_bounds; // of integers, or the bits of doubles
	uint32_t dictionary_count;
	int64_t base, min, max;
	const uint64_t *validity;
	const void *data;
	const uint32_t *dictionary_offsets;
	const uint8_t *heap;
} lbx_kernel_chunk;

// The rows of one row group that lie in a range of the time column.
typedef struct lbx_kernel_scan {
	// 0: the row group still takes rows, and only its indexes are cached.
	uint64_t epoch;
	// Of the row group in its epoch. Without an epoch it is a number that no other group of the table has, or 0.
	uint32_t ordinal;
	uint32_t rows;
	uint32_t step; // scans of one step are neighbours
	bool has_range;
	int64_t low, high;
	const lbx_kernel_chunk *chunks; // one for each column of the request
	const uint64_t *visible;        // a bit for each row that the snapshot sees; NULL: all
	uint64_t filter_version;        // of the rows of dimensions that the filters may look up
} lbx_kernel_scan;

typedef enum lbx_filter_kind {
	LBX_FILTER_RANGE,      // of integers, or of the sort keys of doubles; inclusive
	LBX_FILTER_VALUES,     // one of them
	LBX_FILTER_NOT_NULL,   // the only one that a NULL passes when it is negated
	LBX_FILTER_EXPRESSION, // `source` is an expression of the host
	// Of `parts`, which are no expressions. They are never negated.
	LBX_FILTER_ANY,
	LBX_FILTER_ALL,
	// Only as the one filter of a lookup: the values of a key set. The host removes the rows that have none of them.
	LBX_FILTER_KEYS
} lbx_filter_kind;

typedef struct lbx_kernel_filter {
	lbx_filter_kind kind;
	uint32_t source; // a column
	bool is_negated;
	int64_t low, high;
	const lbx_kernel_value *values;
	size_t value_count;
	const struct lbx_kernel_filter *parts;
	size_t part_count;
} lbx_kernel_filter;

// A step function of a time column: from starts[i] on its value is number ids[i]. Without steps there is none.
typedef struct lbx_kernel_steps {
	const int64_t *starts;
	const uint32_t *ids;
	size_t count;
} lbx_kernel_steps;

// A column, or an earlier expression.
typedef struct lbx_kernel_operand {
	bool is_expression;
	uint32_t source;
} lbx_kernel_operand;

// What the host can evaluate. Rows whose operands are identical have identical values.
typedef struct lbx_kernel_expression {
	lbx_value_kind kind;
	const lbx_kernel_operand *operands;
	size_t operand_count;
	lbx_kernel_steps steps; // of its only operand
	// Not NULL if its values are worth keeping for later runs. Equal signatures mean equal values.
	const char *signature;
	bool may_fail;
	// It reads a result of the running statement. As a filter it is no part of `filter_signature`.
	bool is_transient;
} lbx_kernel_expression;

// The values of an operand that is an expression, laid out as `evaluate` writes them.
typedef struct lbx_kernel_argument {
	const void *values;
	const bool *nulls; // NULL: none is
} lbx_kernel_argument;

typedef enum lbx_input_kind { LBX_INPUT_COLUMN, LBX_INPUT_CONSTANT, LBX_INPUT_EXPRESSION } lbx_input_kind;

// A value for each row. Where a condition fails it is NULL, or zero.
typedef struct lbx_kernel_input {
	lbx_input_kind kind;
	lbx_value_kind value_kind;
	uint32_t source;
	int64_t constant;
	const lbx_kernel_filter *conditions;
	size_t condition_count;
	bool otherwise_zero;
} lbx_kernel_input;

// With steps the input is the time column, and their numbers are returned in place of values.
typedef struct lbx_kernel_key {
	lbx_kernel_input input;
	lbx_kernel_steps steps;
} lbx_kernel_key;

typedef enum lbx_measure_kind {
	LBX_MEASURE_COUNT,
	LBX_MEASURE_SUM,
	LBX_MEASURE_MIN,
	LBX_MEASURE_MAX,
	LBX_MEASURE_DISTINCT,
	LBX_MEASURE_QUANTILE,
	LBX_MEASURE_SQUARES, // their sum, of integers
	LBX_MEASURE_MOMENTS,
	// These give the values themselves, for results that other workers' rows add to.
	LBX_MEASURE_SET,    // distinct integers, by their low 32 bits
	LBX_MEASURE_VALUES, // distinct values of any kind
	LBX_MEASURE_COUNTS  // how often each integer, or each double's sort key, occurs
} lbx_measure_kind;

typedef struct lbx_kernel_quantile {
	double fraction;
	int64_t numerator, denominator; // the fraction exactly, if the denominator is not 0
	bool is_discrete, is_descending;
} lbx_kernel_quantile;

typedef struct lbx_kernel_measure {
	lbx_measure_kind kind;
	lbx_kernel_input input;
	lbx_kernel_quantile quantile;
	// Moments may have a second input, y, which is NULL exactly where the first is.
	bool has_second;
	lbx_kernel_input second;
} lbx_kernel_measure;

// xx, yy and xy are sums of products of the distances from the means.
typedef struct lbx_kernel_moments {
	double count, mean_x, mean_y, xx, yy, xy;
} lbx_kernel_moments;

// A quantile's value is its two neighbours, 64 bits each, and its extra is the share of the second. Moments are extras
// alone. The last three kinds have an address and a count as their value:
//
//   SET      of words whose first bit stands for its extra; if that is negative, of 32-bit values with duplicates
//   VALUES   of lbx_kernel_value
//   COUNTS   of 32-bit counts, the first of the value whose bits are its second extra; if its first extra is negative,
//            of 64-bit values with duplicates
typedef struct lbx_kernel_result {
	const lbx_kernel_value *values;
	const bool *nulls;
	const double *extras;
} lbx_kernel_result;

// A call that returns false has failed, and the host knows why. All may be called from any worker.
typedef struct lbx_kernel_host {
	void *context;
	uint32_t workers;
	// Calls `task` once for each index, on up to `workers` threads. Not from within a task.
	bool (*parallel)(void *context, size_t count, size_t workers, bool (*task)(void *, size_t index, size_t worker),
	                 void *argument);
	// Verifies a scan's chunks, counts rows against the statement's limit, and notices cancellation.
	bool (*enter)(void *context, size_t scan, size_t rows);
	// Charges working memory to the tenant, or returns it.
	bool (*reserve)(void *context, int64_t bytes);
	// For `rows`, or if that is NULL for those from `start` on, a multiple of 64. Integers and doubles take 8 bytes
	// each, the others 16. Texts stay valid until the worker's next call for that expression.
	bool (*evaluate)(void *context, size_t worker, size_t expression, size_t scan, size_t start, const uint32_t *rows,
	                 size_t count, const lbx_kernel_argument *arguments, void *values, bool *nulls);
	// Keys, then measures: of one step, or with -1 of some groups of all steps together.
	bool (*emit)(void *context, int64_t step, size_t groups, const lbx_kernel_result *columns);
	// Asks for a warm-up to build what would delay this run. False is no failure: the run then builds it itself.
	bool (*defer_build)(void *context);
	// This run is a warm-up. No client waits for it, and it is no further use of what it reads.
	bool is_warm_up;
} lbx_kernel_host;

// A selected row in the order of its group. `scan` is a number among the request's.
typedef struct lbx_kernel_row {
	uint32_t row;
	uint16_t scan;
	uint16_t marks;
} lbx_kernel_row;

// The marks of a row: it is the first of its group; its sort key differs from the row's before; its sort key stands
// for NULL and for an extreme value alike.
#define LBX_ROW_STARTS_GROUP 1
#define LBX_ROW_STARTS_PEERS 2
#define LBX_ROW_IS_AMBIGUOUS 4

// With it the rows of each group are sorted by the input of the only measure: ascending for a minimum, descending for a
// maximum. One value is emitted: the address of the lbx_kernel_row of all groups, and their bytes.
typedef struct lbx_kernel_order {
	bool is_set, has_nulls_first;
	// If not 0, a row is left out once so many of its group are known to precede it.
	uint32_t rank_max;
} lbx_kernel_order;

// Without measures it is a lookup. For each scan whose rows a cached selection or an index gives, one value is emitted
// with the scan's number as the step: the address of their ascending 32-bit numbers, and their count.
typedef struct lbx_kernel_request {
	lbx_kernel_host host;
	const lbx_kernel_column *columns;
	const lbx_kernel_scan *scans;
	const lbx_kernel_filter *filters;
	const lbx_kernel_key *keys;
	const lbx_kernel_measure *measures;
	size_t column_count, scan_count, filter_count, key_count, measure_count;
	uint32_t time_column;
	const char *filter_signature; // of all filters together, but for each scan's `filter_version`
	bool wants_steps;             // a result for each step is worth caching
	// If not 0, only groups that may be among so many with the greatest, or least, value of a measure are needed.
	uint32_t top_count, top_measure;
	bool top_is_ascending;
	const lbx_kernel_expression *expressions;
	size_t expression_count;
	uint64_t dataset_rows;
	lbx_kernel_order order;
	// Of a lookup in a table, which gets its cache by it: the context of the live relation, and "schema.name".
	void *table;
	const char *table_name;
} lbx_kernel_request;

typedef enum lbx_kernel_status { LBX_KERNEL_DONE, LBX_KERNEL_HOST_FAILED, LBX_KERNEL_OVERFLOW } lbx_kernel_status;
