#include "key_directory.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// It is outside the working memory.
constexpr idx_t DIRECTORY_BYTES_MAX = 32 << 20;
// Bounds suffice if an average key lies within those of so few vectors.
constexpr double OVERLAPS_MAX = 4;

uint32_t FirstEntryOf(int64_t key) {
	return uint32_t(duckdb::Hash(key)) / GroupKeys::VECTORS_MAX * GroupKeys::VECTORS_MAX;
}

} // namespace

GroupKeys::GroupKeys(const std::vector<std::vector<int64_t>> &vectors) {
	double least = INFINITY, greatest = -INFINITY, covered = 0;
	for (auto &keys : vectors) {
		auto [low, high] = std::minmax_element(keys.begin(), keys.end());
		bounds.push_back(keys.empty() ? std::pair<int64_t, int64_t>(1, 0) : std::pair(*low, *high));
		if (!keys.empty()) {
			std::tie(least, greatest) = std::pair(MinValue<double>(least, *low), MaxValue<double>(greatest, *high));
			covered += double(*high) - double(*low);
		}
	}
	if (covered <= MinValue(OVERLAPS_MAX, vectors.size() / 2.0) * (greatest - least)) {
		return;
	}
	bounds.clear();
	for (uint32_t number = 0; number < vectors.size(); number++) {
		for (auto key : vectors[number]) {
			if (auto entry = FirstEntryOf(key) + number; entries.empty() || entries.back() != entry) {
				entries.push_back(entry);
			}
		}
	}
	std::sort(entries.begin(), entries.end());
	entries.erase(std::unique(entries.begin(), entries.end()), entries.end());
	entries.shrink_to_fit();
}

uint64_t GroupKeys::VectorsWith(const KeySet &keys) const {
	uint64_t found = 0;
	for (idx_t number = 0; number < bounds.size(); number++) {
		found |= uint64_t(keys.Overlaps(bounds[number].first, bounds[number].second)) << number;
	}
	for (idx_t i = 0; !entries.empty() && i < keys.Values().size(); i++) {
		auto first = FirstEntryOf(keys.Values()[i]);
		auto entry = std::lower_bound(entries.begin(), entries.end(), first);
		for (; entry != entries.end() && *entry - first < VECTORS_MAX; entry++) {
			found |= uint64_t(1) << (*entry - first);
		}
	}
	return found;
}

void KeyDirectory::Follow(const Snapshot &rows) {
	ids.clear();
	for (auto [epoch, count] : rows.dataset.epochs) {
		for (idx_t i = 0; i < count; i++) {
			// Hiding rows changes no cell.
			ids.emplace_back(HasRowIDs(rows) ? epoch & ~uint64_t(LBX_HIDDEN_ROWS_MASK) : epoch, i);
		}
	}
	ids.resize(ids.size() == rows.GroupCount() ? ids.size() : 0);
	auto before = std::exchange(groups, {});
	bytes = 0;
	for (auto &id : ids) {
		if (auto kept = before.extract(id)) {
			for (auto &[column, keys] : kept.mapped()) {
				bytes += keys ? keys->Bytes() : 0;
			}
			groups.insert(std::move(kept));
		}
	}
}

const GroupKeys *KeyDirectory::Find(idx_t group, column_t column, const std::function<GroupKeys()> &build) {
	if (group >= ids.size() || ids[group].first == 0) {
		return nullptr;
	}
	auto [place, is_first] = groups[ids[group]].try_emplace(column);
	auto &keys = place->second;
	if (!keys && !is_first && bytes < DIRECTORY_BYTES_MAX) {
		bytes += keys.emplace(build()).Bytes();
	}
	return keys ? &*keys : nullptr;
}

} // namespace lbx
