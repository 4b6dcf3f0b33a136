// tid, the type of ctid. It is held as the text (block,offset), and ordered by those two numbers.
#include "tuple_ids.hpp"
#include "../rows.hpp"

#include "duckdb/planner/collation_binding.hpp"

#include <charconv>

namespace lbx {

using namespace duckdb;

namespace {

// Offsets count from 1, and have 16 bits in the binary format.
constexpr int64_t ROWS_PER_BLOCK = 1 << 15;

LogicalType TupleIdType() {
	return Aliased(LogicalTypeId::VARCHAR, "tid");
}

string TupleIdOfRow(const Row &row) {
	auto id = row.Get<int64_t>(0);
	return "(" + std::to_string(id / ROWS_PER_BLOCK) + "," + std::to_string(id % ROWS_PER_BLOCK + 1) + ")";
}

int64_t TupleIdKey(const Row &row) {
	auto rest = row.Text(0);
	auto read_after = [&](char mark, auto &number) {
		if (rest.empty() || rest[0] != mark) {
			return false;
		}
		rest.remove_prefix(std::min(rest.find_first_not_of(' ', 1), rest.size()));
		auto [end, error] = std::from_chars(rest.data(), rest.data() + rest.size(), number);
		rest.remove_prefix(end - rest.data());
		return error == std::errc();
	};
	uint32_t block = 0;
	uint16_t offset = 0;
	if (!read_after('(', block) || !read_after(',', offset) || rest != ")") {
		Fail(failures::INVALID_VALUE, "22P02",
		     "invalid input syntax for type tid: \"" + row.Copy(0) + "\"\nWrite (block,offset).");
	}
	return int64_t(block) << 16 | offset;
}

bool PushTupleId(ClientContext &context, Bound &source, const LogicalType &type, CollationType) {
	if (!type.HasAlias() || type != TupleIdType()) {
		return false;
	}
	auto alias = source->GetAlias();
	source = OwnCall(context, "lbx_tid_key", Arguments(std::move(source)));
	source->SetAlias(alias);
	return true;
}

} // namespace

void AddTupleIds(ClientContext &context, Functions &functions) {
	functions.Add(Each("lbx_ctid", {INT8}, TupleIdType(), TupleIdOfRow));
	functions.Add(Each("lbx_tid_key", {TupleIdType()}, INT8, TupleIdKey));
	CollationBinding::Get(context).RegisterCollation(CollationCallback(PushTupleId));
	AddExtremes(functions, TupleIdType());
}

} // namespace lbx
