#include "documents.hpp"

#include "duckdb/storage/arena_allocator.hpp"
#include "duckdb/storage/buffer_manager.hpp"

namespace lbx {
using namespace duckdb;

namespace {

constexpr idx_t DOCUMENT_MEMORY_SHARE = 8;
// The cache takes memory for each row of a row group, which so few rows do not pay for.
constexpr idx_t DOCUMENT_SPREAD_MAX = 64;

idx_t RowAt(const Slice &rows, idx_t index) {
	return rows.rows ? rows.rows[index] : rows.start + index;
}

// Calls `visit` for the paths into the expression's own columns.
void VisitColumnPaths(const KernelPlan::Computed &computed, Bound &expression,
                      const std::function<void(Bound &, const JsonKeyPath &, uint32_t slot)> &visit) {
	VisitJsonPaths(expression, [&](Bound &place, const JsonKeyPath &path) {
		if (auto operand = computed.operands[path.document->Cast<BoundReferenceExpression>().index];
		    !operand.is_expression) {
			visit(place, path, operand.source);
		}
	});
}

} // namespace

void SharePaths(KernelPlan &plan) {
	std::map<uint32_t, JsonPaths> all;
	for (auto &computed : plan.computed) {
		VisitColumnPaths(computed, computed.expression, [&](auto &, auto &path, auto slot) { all[slot].Add(path); });
	}
	for (auto &[slot, paths] : all) {
		if (paths.SparesPasses()) {
			plan.documents.emplace(slot, std::move(paths));
		}
	}
	for (idx_t i = 0; !plan.documents.empty() && i < plan.computed.size(); i++) {
		auto &computed = plan.computed[i];
		auto copy = computed.expression->Copy();
		VisitColumnPaths(computed, copy, [&](Bound &place, const JsonKeyPath &path, uint32_t slot) {
			if (auto shared = plan.documents.find(slot); shared != plan.documents.end()) {
				auto index = computed.operands.size() + computed.paths.size();
				computed.paths.push_back({slot, shared->second.Add(path), place->return_type});
				place = make_uniq<BoundReferenceExpression>(place->return_type, index);
			}
		});
		computed.over_paths = computed.paths.empty() ? nullptr : std::move(copy);
	}
}

// The documents of one row group.
struct DocumentCache::Column {
	// The length of a text that stands for NULL.
	static constexpr uint32_t ABSENT = UINT32_MAX;

	Column(ClientContext &context, idx_t rows)
		: arena(BufferAllocator::Get(context)),
		  records(reinterpret_cast<string_t **>(arena.AllocateAligned(rows * sizeof(string_t *)))) {
		std::fill_n(records, rows, nullptr);
	}

	// Without `found`, of a document that is NULL.
	string_t *Keep(const JsonPaths::Found *found, idx_t count) {
		auto record = reinterpret_cast<string_t *>(arena.AllocateAligned(count * sizeof(string_t)));
		for (idx_t number = 0; number < count; number++) {
			auto value = found ? found->values[number] : std::nullopt;
			if (value && value->size() > string_t::INLINE_LENGTH) {
				auto kept = memcpy(arena.AllocateAligned(value->size()), value->data(), value->size());
				value = std::string_view(static_cast<const char *>(kept), value->size());
			}
			record[number] = value ? string_t(value->data(), value->size()) : string_t(ABSENT);
		}
		return record;
	}

	std::mutex lock;
	ArenaAllocator arena;
	// For each row the values of all paths; null until it is read, and `&refused` if it cannot be.
	string_t **const records;
	string_t refused;
	idx_t counted_bytes = 0;
};

DocumentCache::DocumentCache(ClientContext &context, const KernelPlan &plan, const Snapshot &dataset)
	: context(context), plan(plan), dataset(dataset),
	  bytes_left(BufferManager::GetBufferManager(context).GetMaxMemory() / DOCUMENT_MEMORY_SHARE) {}

DocumentCache::~DocumentCache() = default;

DocumentCache::Column *DocumentCache::ColumnOf(idx_t group, uint32_t slot, bool may_add) {
	std::lock_guard<std::mutex> guard(lock);
	auto &column = columns[{group, slot}];
	if (!column && may_add) {
		column = make_uniq<Column>(context, dataset.Group(group).rows);
	}
	return column.get();
}

bool DocumentCache::Parse(Column &column, idx_t group, uint32_t slot, const Slice &rows) {
	uint32_t missing[STANDARD_VECTOR_SIZE];
	idx_t count = 0;
	for (idx_t index = 0; index < rows.count; index++) {
		auto row = RowAt(rows, index);
		if (column.records[row] == &column.refused) {
			return false;
		}
		missing[count] = row;
		count += !column.records[row];
	}
	if (count == 0 || bytes_left <= 0) {
		return count == 0;
	}
	Vector texts(dataset.types[plan.read[slot]]);
	Decode(dataset, group, plan.read[slot], count == rows.count ? rows : Slice{0, missing, count}, texts);
	UnifiedVectorFormat format;
	texts.ToUnifiedFormat(count, format);
	auto &paths = plan.documents.at(slot);
	JsonPaths::Found found;
	bool are_read = true;
	for (idx_t index = 0; index < count && are_read; index++) {
		auto place = format.sel->get_index(index);
		bool is_null = !format.validity.RowIsValid(place);
		auto &text = UnifiedVectorFormat::GetData<string_t>(format)[place];
		are_read = is_null || paths.Find({text.GetData(), text.GetSize()}, found);
		column.records[missing[index]] =
			are_read ? column.Keep(is_null ? nullptr : &found, paths.Count()) : &column.refused;
	}
	auto bytes = column.arena.AllocationSize();
	bytes_left -= bytes - std::exchange(column.counted_bytes, bytes);
	return are_read;
}

bool DocumentCache::Read(const vector<DocumentPath> &paths, idx_t group, const Slice &rows, Vector *values) {
	bool is_dense = rows.count > 0 && RowAt(rows, rows.count - 1) - RowAt(rows, 0) < rows.count * DOCUMENT_SPREAD_MAX &&
	                rows.count * DOCUMENT_SPREAD_MAX >= STANDARD_VECTOR_SIZE;
	for (auto &path : paths) {
		auto column = ColumnOf(group, path.slot, is_dense && bytes_left > 0);
		if (!column) {
			return false;
		}
		std::lock_guard<std::mutex> guard(column->lock);
		if (!Parse(*column, group, path.slot, rows)) {
			return false;
		}
		auto &result = *values++;
		auto texts = FlatVector::GetData<string_t>(result);
		for (idx_t index = 0; index < rows.count; index++) {
			texts[index] = column->records[RowAt(rows, index)][path.number];
			if (texts[index].GetSize() == Column::ABSENT) {
				texts[index] = string_t(uint32_t(0));
				FlatVector::Validity(result).SetInvalid(index);
			}
		}
	}
	return true;
}

} // namespace lbx
