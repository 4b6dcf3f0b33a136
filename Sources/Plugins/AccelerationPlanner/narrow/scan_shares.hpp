// Which restrictions a scan can use, and how many of its rows they are expected to leave.
#pragma once
#include "restrictions.hpp"

namespace lbx::narrow {

class ScanShares {
public:
	ScanShares(ClientContext &context, duckdb::LogicalGet &get);

	// Nothing if the scan cannot use the restriction.
	std::optional<KeyCondition> ConditionOf(const Restriction &restriction) const;

	struct Shares {
		// Of the relation's rows: those that the scan gives, and those that an index leaves it to look at.
		double given, read;
	};
	// With the scan's own filters. It can use each of the restrictions.
	Shares Of(const vector<const Restriction *> &restrictions);

	// Null for a system table, or for rows that are elsewhere.
	shared_ptr<Snapshot> known;

private:
	struct Column {
		double distinct;
		// Of an integer-like column.
		std::optional<std::pair<double, double>> bounds;
	};
	struct Product {
		vector<double> equalities;
		// By column: the part of its range that is left, from 0 to 1.
		std::map<column_t, std::pair<double, double>> ranges;
		// These have a bound, perhaps of unknown value.
		std::set<column_t> bounded;
		double others = 1;
	};

	column_t ColumnOf(const Test &test) const { return get.GetColumnIds()[test.column.column_index].GetPrimaryIndex(); }
	const Column &Statistics(column_t column);
	void AddPushed(column_t column, const duckdb::TableFilter &filter, Product &product);
	double ShareOfPeriods(const Test &test, const Product &product);
	void AddBound(column_t column, duckdb::ExpressionType comparison, const duckdb::Value *bound, Product &product);

	ClientContext &context;
	duckdb::LogicalGet &get;
	std::map<column_t, Column> columns;
	Product pushed;
};

} // namespace lbx::narrow
