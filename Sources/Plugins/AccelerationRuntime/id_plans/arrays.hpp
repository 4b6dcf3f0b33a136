// The whole columns that the operators of an id plan pass to each other.
//
// Rows and ids count from 1, and 0 is NULL or no row. Each array has a zero before its first element, so a gather by
// row numbers needs no test.
#pragma once
#include "shared_parts.hpp"
#include "../operators/kernel_services.hpp"
#include "Plugins/AccelerationBasics/lookups/collector.hpp"

namespace lbx::ids {

template <class T>
class Array {
public:
	// It has so much room at either end.
	static constexpr idx_t PADDING_BYTES = 16;

	Array() = default;
	Array(shared_ptr<BlockPool> from, idx_t count)
		: pool(std::move(from)), block(pool->Take(count * sizeof(T) + 2 * PADDING_BYTES)) {
		memset(block.memory, 0, PADDING_BYTES);
	}
	Array(Array &&other) noexcept { *this = std::move(other); }
	Array &operator=(Array &&other) noexcept {
		std::swap(pool, other.pool);
		std::swap(block, other.block);
		return *this;
	}
	~Array() {
		if (pool) {
			pool->Return(block);
		}
	}

	T *Data() const { return reinterpret_cast<T *>(static_cast<char *>(block.memory) + PADDING_BYTES); }
	idx_t Bytes() const { return block.bytes; }

private:
	shared_ptr<BlockPool> pool;
	BlockPool::Block block;
};

// A dictionary of the kernels.
struct Domain {
	Domain(const lbx_kernel_domain &given, idx_t relation_rows) : given(given), relation_rows(relation_rows) {}
	Domain(const Domain &) = delete;
	~Domain() { given.release(given.dictionary); }
	const lbx_kernel_domain given;
	const idx_t relation_rows;
};

// What ids stand for. With neither member they say only which rows of their own column are equal.
struct IdMeaning {
	shared_ptr<const Domain> domain;
	// The integer that has id 1.
	std::optional<int64_t> first;
};

struct Ids final : Part {
	idx_t Bytes() const override { return array.Bytes() + domain_bytes; }
	uint32_t *Data() const { return array.Data(); }
	bool IsAllNull() const { return low > high; }
	idx_t Span() const { return IsAllNull() ? 0 : high - low + 1; }

	Array<uint32_t> array;
	idx_t count = 0;
	// Bounds of those that are not 0; and whether any may be.
	uint32_t low = 1, high = 0;
	bool has_nulls = false;
	IdMeaning meaning;
	// Of a dictionary that was made for them.
	idx_t domain_bytes = 0;
};

// A byte for each row: 1 where the value is not NULL.
struct Presence final : Part {
	idx_t Bytes() const override { return array.Bytes(); }
	uint8_t *Data() const { return array.Data(); }
	Array<uint8_t> array;
};

// In the layout of DuckDB's flat vectors. What a NULL has in its place can be read, and means nothing.
struct Values final : Part {
	idx_t Bytes() const override { return array.Bytes() + (presence ? presence->Bytes() : 0) + heap_bytes; }
	template <class T>
	T *Data() const {
		return reinterpret_cast<T *>(array.Data());
	}
	const uint8_t *Present() const { return presence ? presence->Data() : nullptr; }
	idx_t Width() const { return GetTypeIdSize(type.InternalType()); }
	// Makes a vector that was just reset show at most a vector's rows.
	void Show(idx_t start, idx_t rows, Vector &result) const;

	LogicalType type;
	idx_t count = 0;
	Array<uint8_t> array;
	// Null if no value is NULL.
	shared_ptr<const Presence> presence;
	// It owns the bytes of texts. Of a nested type it has the values themselves.
	unique_ptr<Vector> heap;
	idx_t heap_bytes = 0;
};

// For the numbers of rows, null stands for all rows in their order.
using IdsPtr = shared_ptr<const Ids>;
using PresencePtr = shared_ptr<const Presence>;
using ValuesPtr = shared_ptr<const Values>;

// The memory and the threads of one run. What it allocates counts against the memory limit until the run ends.
class Workspace {
public:
	explicit Workspace(ClientContext &context);

	template <class T>
	Array<T> Allocate(idx_t count, bool is_zeroed = false) {
		Charge(count * sizeof(T));
		Array<T> array(parts.pool, count);
		if (is_zeroed) {
			memset(static_cast<void *>(array.Data()), 0, count * sizeof(T));
		}
		return array;
	}
	void Charge(idx_t bytes);
	shared_ptr<Ids> NewIds(idx_t count);
	// Numbers among so many rows.
	shared_ptr<Ids> NewRows(idx_t count, idx_t among, bool has_nulls);
	shared_ptr<Presence> NewPresence(idx_t count);
	shared_ptr<Values> NewValues(const LogicalType &type, idx_t count);

	idx_t WorkersFor(idx_t rows) const;
	// Calls `task` with each index and the number of its worker.
	void ForEach(idx_t count, idx_t workers, const std::function<void(idx_t, idx_t)> &task);
	// For ranges that begin at a multiple of a vector's size.
	using RangeTask = std::function<void(idx_t start, idx_t end, idx_t worker)>;
	void ForRanges(idx_t rows, const RangeTask &task) { ForRanges(rows, WorkersFor(rows), task); }
	void ForRanges(idx_t rows, idx_t workers, const RangeTask &task);
	void CheckInterrupt() const;

	ClientContext &context;
	SharedParts &parts;

private:
	const idx_t threads;
	std::mutex lock;
	Reservation memory;
	idx_t used = 0;
};

// Fills values from vectors. Threads may write side by side unless it `IsSerial`, and otherwise rows come in order.
class ValuesWriter {
public:
	ValuesWriter(Workspace &space, const LogicalType &type, idx_t count);
	bool IsSerial() const { return values->heap != nullptr; }
	void Write(Vector &source, idx_t start, idx_t count);
	ValuesPtr Finish();

private:
	Workspace &space;
	shared_ptr<Values> values;
	shared_ptr<Presence> presence;
	std::atomic<bool> has_nulls{false};
};

IdsPtr Gather(Workspace &space, const IdsPtr &source, const IdsPtr &rows);
PresencePtr Gather(Workspace &space, const PresencePtr &source, const IdsPtr &rows);
ValuesPtr Gather(Workspace &space, const ValuesPtr &source, const IdsPtr &rows);
// The rows whose byte is 1 in both. The second may be null.
IdsPtr ListRows(Workspace &space, const uint8_t *flags, const uint8_t *more, idx_t count);
// Of a type whose kind is LBX_VALUE_INTEGER: the same in 64 bits.
ValuesPtr Widened(Workspace &space, const ValuesPtr &values);
// The least and the greatest of such values. The first is greater if all are NULL.
std::pair<int64_t, int64_t> BoundsOf(const Values &widened);

// Calls `body` with a value of a type that has so many bytes.
template <class Body>
void WithWidth(idx_t width, Body body) {
	switch (width) {
	case 1:
		return body(int8_t());
	case 2:
		return body(int16_t());
	case 4:
		return body(int32_t());
	case 8:
		return body(int64_t());
	default:
		return body(__int128());
	}
}

} // namespace lbx::ids
