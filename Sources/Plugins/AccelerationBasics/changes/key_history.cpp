// A history keeps no rows alive. A table still has the rows that it has hidden, so their bitmaps are enough, and a
// dataset is compared when it is refreshed.
#include "key_history.hpp"
#include "../plan/numbering.hpp"
#include "difference.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace lbx {
using namespace duckdb;

namespace {

constexpr idx_t KEY_RANGES_MAX = 256, FOLLOWED_LOOKUPS_MAX = 1024;
// Comparing more rows costs more than computing the partials again.
constexpr idx_t CHANGED_ROWS_MAX = 100'000;
// The statements of one page read at a few different snapshots.
constexpr idx_t RECENT_VERSIONS_MAX = 4;
constexpr std::chrono::hours FOLLOWED_IDLE_TIME(1);

// The latest version of some columns of one relation.
class Follower {
public:
	Follower(const Snapshot &rows, const std::set<column_t> &read, optional_idx key)
		: columns(read.begin(), read.end()), key(key), definition(DefinitionIn(rows)) {}

	// Empty if a column is missing.
	string DefinitionIn(const Snapshot &rows) const {
		auto text = key.IsValid() ? std::to_string(key.GetIndex()) : "any";
		for (auto column : columns) {
			if (column >= rows.ColumnCount()) {
				return "";
			}
			auto name = rows.names[column] + " " + rows.types[column].ToString();
			text += " " + std::to_string(column) + " " + std::to_string(name.size()) + ":" + name;
		}
		return text;
	}

	shared_ptr<const KeyHistory> Advance(const shared_ptr<Snapshot> &rows) {
		auto text = PlacesOf(*rows);
		auto version = XXH3_64bits(text.data(), text.size());
		std::lock_guard guard(lock);
		for (auto &[known, history] : recent) {
			if (known == version) {
				return history;
			}
		}
		auto before = Before(rows);
		auto changes = before ? DifferenceOf(*before, *rows, columns, CHANGED_ROWS_MAX) : std::nullopt;
		std::vector<int64_t> keys;
		shared_ptr<const KeyHistory> history;
		if (changes && changes->IsEmpty()) {
			history = recent.front().second;
		} else if (changes && AddKeys(*before, changes->went, keys) && AddKeys(*rows, changes->came, keys)) {
			history = make_shared_ptr<const KeyHistory>(*recent.front().second, std::move(keys), version);
		} else {
			history = make_shared_ptr<const KeyHistory>(version);
		}
		Remember(rows);
		recent.emplace_front(version, history);
		recent.resize(MinValue<idx_t>(recent.size(), RECENT_VERSIONS_MAX));
		return history;
	}

	const vector<column_t> columns;
	const optional_idx key;
	const string definition;
	// Under the lock of all followers.
	std::chrono::steady_clock::time_point used_at;

private:
	void Remember(const shared_ptr<Snapshot> &rows) {
		std::map<int64_t, ShownRows> now;
		for (idx_t i = 0; HasRowIDs(*rows) && i < rows->GroupCount(); i++) {
			auto &group = rows->Group(i);
			now[group.first_row_id] = ShownIn(group);
		}
		std::tie(latest, shown) = std::tuple(rows, std::move(now));
	}

	shared_ptr<Snapshot> Before(const shared_ptr<Snapshot> &rows) const {
		auto alive = latest.lock();
		bool can_rewind = !shown.empty() && HasRowIDs(*rows) && columns.back() < rows->OwnCount();
		return alive || !can_rewind ? alive : Rewound(rows, shown);
	}

	// False unless each has a key.
	bool AddKeys(const Snapshot &snapshot, const RowSet &rows, std::vector<int64_t> &keys) const {
		if (!key.IsValid()) {
			return false;
		}
		auto column = key.GetIndex();
		for (auto &[group, own] : rows) {
			snapshot.Verify(group, {column});
			for (idx_t first = 0; first < own.size(); first += STANDARD_VECTOR_SIZE) {
				Slice slice{0, &own[first], MinValue<idx_t>(own.size() - first, STANDARD_VECTOR_SIZE)};
				Vector values(snapshot.types[column]);
				DecodeCopy(snapshot.types[column], snapshot.Group(group).columns[column], slice, values);
				Integers numbers(values, slice.count);
				for (idx_t i = 0; i < slice.count; i++) {
					if (numbers.IsNull(i)) {
						return false;
					}
					keys.push_back(numbers[i]);
				}
			}
			snapshot.CheckMemory(group);
		}
		return true;
	}

	std::mutex lock;
	// The newest first, whose rows the other two describe.
	std::deque<std::pair<uint64_t, shared_ptr<const KeyHistory>>> recent;
	weak_ptr<Snapshot> latest;
	std::map<int64_t, ShownRows> shown;
};

struct Followers {
	// Never destroyed: a statement may still run at exit.
	static Followers &All() {
		static auto &all = *new Followers();
		return all;
	}

	shared_ptr<Follower> FindOrAdd(const string &relation, const shared_ptr<Follower> &wanted) {
		std::lock_guard guard(lock);
		auto found = entries.try_emplace({relation, wanted->definition}, wanted).first->second;
		found->used_at = std::chrono::steady_clock::now();
		if (entries.size() > FOLLOWED_LOOKUPS_MAX) {
			entries.erase(std::min_element(entries.begin(), entries.end(),
			                               [](auto &a, auto &b) { return a.second->used_at < b.second->used_at; }));
		}
		return found;
	}

	vector<shared_ptr<Follower>> InUse(const string &relation) {
		std::lock_guard guard(lock);
		vector<shared_ptr<Follower>> found;
		for (auto own = entries.lower_bound({relation, ""}); own != entries.end() && own->first.first == relation;
		     own++) {
			if (std::chrono::steady_clock::now() - own->second->used_at < FOLLOWED_IDLE_TIME) {
				found.push_back(own->second);
			}
		}
		return found;
	}

	std::mutex lock;
	std::map<std::pair<string, string>, shared_ptr<Follower>> entries;
};

} // namespace

shared_ptr<const KeyHistory> KeyHistory::Of(const shared_ptr<Snapshot> &rows, const std::set<column_t> &columns,
                                            optional_idx key) {
	auto &relation = rows->IsOfTable() ? rows->dataset.source_snapshot : rows->dataset.id;
	if (relation.empty() || columns.empty() || rows->sharding || rows->is_partial) {
		return nullptr;
	}
	return Followers::All().FindOrAdd(relation, make_shared_ptr<Follower>(*rows, columns, key))->Advance(rows);
}

string KeyHistory::ValuesOf(const shared_ptr<Snapshot> &rows, const std::set<column_t> &columns) {
	auto history = Of(rows, columns, {});
	return history ? std::to_string(history->Version()) : PlacesOf(*rows);
}

void KeyHistory::FollowRefresh(const shared_ptr<Snapshot> &rows) {
	if (rows->IsOfTable() || HasRowIDs(*rows) || rows->GroupCount() == 0 || rows->is_partial) {
		return;
	}
	try {
		for (auto &follower : Followers::All().InUse(rows->dataset.id)) {
			if (follower->DefinitionIn(*rows) == follower->definition) {
				follower->Advance(rows);
			}
		}
	} catch (const std::exception &) {
		// A damaged row group must not fail its refresh. The next statement begins a new history.
	}
}

KeyHistory::KeyHistory(const KeyHistory &before, std::vector<int64_t> changed, uint64_t version)
	: first(before.first), latest{before.latest.number + 1, version}, ranges(before.ranges) {
	for (auto key : changed) {
		ranges.push_back({key, key, latest});
	}
	std::sort(ranges.begin(), ranges.end(), [](auto &a, auto &b) { return a.low < b.low; });
	MergeRanges(0);
	for (uint64_t width = 1; ranges.size() > KEY_RANGES_MAX; width *= 2) {
		MergeRanges(width);
	}
	ranges.shrink_to_fit();
}

// A later step is always right. It only makes more row groups compute again.
void KeyHistory::MergeRanges(uint64_t width_max) {
	idx_t count = 0;
	for (auto &range : ranges) {
		auto last = count > 0 ? &ranges[count - 1] : nullptr;
		if (last && (range.low <= last->high || uint64_t(range.high) - uint64_t(last->low) <= width_max)) {
			last->high = MaxValue(last->high, range.high);
			last->step = range.step.number > last->step.number ? range.step : last->step;
		} else {
			ranges[count++] = range;
		}
	}
	ranges.resize(count);
}

uint64_t KeyHistory::VersionIn(const Zone &keys) const {
	auto step = first;
	auto range = std::partition_point(ranges.begin(), ranges.end(), [&](auto &own) { return own.high < keys.min; });
	for (; range != ranges.end() && range->low <= keys.max; range++) {
		step = range->step.number > step.number ? range->step : step;
	}
	return step.version;
}

} // namespace lbx
