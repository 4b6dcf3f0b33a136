// Which keys of a dimension have changed, and with which version. A row group of a fact keeps what was computed through
// the join for as long as no key within its bounds changes, whether or not that key has a partner.
#pragma once
#include "row_groups.hpp"

namespace lbx {

// Immutable.
class KeyHistory {
public:
	// Up to these rows, in `columns`. `key` is one of them and an integer; without it a change reaches all keys. Null
	// if the rows belong to no relation that can be followed.
	static shared_ptr<const KeyHistory> Of(const shared_ptr<Snapshot> &rows, const std::set<column_t> &columns,
	                                       duckdb::optional_idx key);
	// Equal only for the same values in these columns, wherever the rows lie.
	static string ValuesOf(const shared_ptr<Snapshot> &rows, const std::set<column_t> &columns);
	// For a dataset's new version, while the one before it is still mapped.
	static void FollowRefresh(const shared_ptr<Snapshot> &rows);

	// The hash of a version that has the same rows for all these keys.
	uint64_t VersionIn(const Zone &keys) const;
	uint64_t Version() const { return latest.version; }

	struct Step {
		uint64_t number, version;
	};

	explicit KeyHistory(uint64_t version) : first{0, version}, latest(first) {}
	KeyHistory(const KeyHistory &before, std::vector<int64_t> changed, uint64_t version);

private:
	// No key in it has changed after its step.
	struct Range {
		int64_t low, high;
		Step step;
	};

	void MergeRanges(uint64_t width_max);

	Step first, latest;
	// Ascending and disjoint.
	std::vector<Range> ranges;
};

} // namespace lbx
