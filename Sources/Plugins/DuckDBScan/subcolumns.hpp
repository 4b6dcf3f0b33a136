// Each field of a dataset's nested column is also a column of its snapshot, which no name in a statement finds:
//
//   console STRUCT(family TEXT, …)          (console).family   TEXT
//   facts   STRUCT(label TEXT, n INT)[]     (facts).label      TEXT[]      (facts).n        INT[]
//   labels  MAP(TEXT, TEXT)                 (labels).key       TEXT[]      (labels).value   TEXT[]
//
// A subcolumn points to its parent's buffers, so it copies nothing. The writer has made the fields of a NULL struct
// NULL. Subcolumns follow the relation's own columns, and a column has either all of its subcolumns or none.
#pragma once
#include "snapshot.hpp"

#include <deque>

namespace lbx {

struct Subcolumns {
	// Each takes about 200 bytes for each row group.
	static constexpr idx_t COUNT_MAX = 2048;

	struct Origin {
		column_t root, parent;
		idx_t field;
	};
	vector<Origin> origins;
	// By parent. The subcolumns of its other fields follow that of the first.
	std::map<column_t, column_t> first_fields;

	// The snapshot's row groups with all columns, and what those point to.
	std::deque<lbx_row_group> groups;
	std::deque<std::vector<lbx_column>> columns;
	std::deque<lbx_column> elements;
};

// The fields of a struct, or the key and value of a map, below any number of lists. Each has its subcolumn's type.
duckdb::child_list_t<LogicalType> FieldsOf(const LogicalType &type);

} // namespace lbx
