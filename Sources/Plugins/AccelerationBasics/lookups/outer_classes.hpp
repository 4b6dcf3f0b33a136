// A subquery that only compares its outer values with the columns of a small relation has the same result for all outer
// rows that compare alike with each of its rows. Such rows are a class. lbx_class(values…) gives its number.
#pragma once
#include "../facts/facts.hpp"

namespace lbx {

// An outer value, and what it is compared with.
struct ComparedValue {
	// A KEY must be equal for a row to count at all. A MEMBER is only tested for equality.
	enum Kind : uint8_t { KEY, MEMBER, ORDERED } kind;
	LogicalType type;
	// Each with a value for every row of the relation. The first is the one that a key must equal.
	vector<vector<duckdb::Value>> columns;
};

class OuterClasses {
public:
	static constexpr idx_t KEYS_MAX = 4, ROWS_MAX = 8192;

	explicit OuterClasses(vector<ComparedValue> values);

	// How many pairs of a class and a row with its keys there are. With too many, nothing else may be called.
	double Pairs() const { return pairs; }
	// A row for each class: its number, and values of one of its members.
	unique_ptr<duckdb::ColumnDataCollection> Representatives(ClientContext &context) const;
	void Find(DataChunk &arguments, int32_t *numbers) const;

	const vector<ComparedValue> values;

private:
	// Twice the number of a value's columns' distinct values below it, plus one if it is among them.
	using Position = uint32_t;
	static constexpr Position OF_NULL = UINT32_MAX;

	struct Dictionary {
		vector<duckdb::Value> sorted;
		// For an integer-like type; and for any other, by the bytes.
		std::vector<int64_t> integers;
		std::unordered_map<std::string_view, Position> positions;
		std::deque<string> bytes;
	};
	// The rows with equal keys.
	struct Group {
		idx_t rows = 0;
		int32_t first_number = 0;
		// For each value: the sorted positions of the group's own.
		vector<vector<Position>> own;
	};

	Position PositionOf(idx_t value, const duckdb::Value &cell) const;
	void FindPositions(idx_t value, Vector &outer, idx_t count, Position *positions) const;
	idx_t ClassCount(const Group &group, idx_t value) const;
	duckdb::Value Representative(const Group &group, idx_t value, idx_t index) const;

	vector<Dictionary> dictionaries;
	vector<Group> groups;
	std::unordered_map<uint64_t, idx_t> group_of_keys;
	double pairs = 0;
};

Bound ClassOf(shared_ptr<const OuterClasses> classes, vector<Bound> outer_values);
bool IsClassCall(const Expression &expression);
duckdb::ScalarFunction ClassCatalogFunction();

} // namespace lbx
