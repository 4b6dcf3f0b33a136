#include "sent_dimensions.hpp"
#include "../stages/stages.hpp"
#include "Plugins/AccelerationBasics/lookups/join_index.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// Sending so few bytes again is cheaper than asking twice after each change.
constexpr idx_t ALWAYS_SENT_BYTES_MAX = 16 << 10;
constexpr idx_t CACHED_EXTRACTS_MAX = 4096;
// In the place of a column's number.
constexpr uint32_t HAS_PARTNER = UINT32_MAX, KEY_NUMBER = UINT32_MAX - 1;

// What stands before an extract's rows. Those have the keys, then the two bounds if there are any, then the columns.
struct ExtractHeader {
	string name, slot;
	vector<LogicalType> types;
	vector<column_t> columns;
	vector<uint8_t> matches_null;
	// For each bound: whether it is inclusive, and whether NULL leaves it open.
	vector<uint8_t> bounds;
	bool allows_duplicates;
	// 0 if the rows are left out.
	idx_t bytes;

	template <class Self, class Visit>
	static void EachField(Self &self, Visit visit) {
		visit(100, "name", self.name);
		visit(101, "slot", self.slot);
		visit(102, "types", self.types);
		visit(103, "columns", self.columns);
		visit(104, "matches_null", self.matches_null);
		visit(105, "bounds", self.bounds);
		visit(106, "allows_duplicates", self.allows_duplicates);
		visit(107, "bytes", self.bytes);
	}

	void Serialize(Serializer &writer) const {
		EachField(*this, [&](field_id_t id, auto tag, auto &value) { writer.WriteProperty(id, tag, value); });
	}

	static unique_ptr<ExtractHeader> Deserialize(Deserializer &reader) {
		auto header = make_uniq<ExtractHeader>();
		EachField(*header, [&](field_id_t id, auto tag, auto &value) { reader.ReadProperty(id, tag, value); });
		return header;
	}
};

struct ReceivedRows final : CachedObject {
	static constexpr lbx_cached_kind KIND = LBX_CACHED_JOIN_EXTRACT;
	static string ObjectType() { return "lbx_received_extract"; }
	string GetObjectType() override { return ObjectType(); }
	optional_idx GetEstimatedCacheMemory() const override { return name.size() + held.bytes; }

	HeldRows held;
};

struct Suspension final : ObjectCacheEntry {
	using Clock = std::chrono::steady_clock;
	static string ObjectType() { return "lbx_suspended_extracts"; }
	string GetObjectType() override { return ObjectType(); }
	// Never evicted: the statement that made it would fail in the same way again.
	optional_idx GetEstimatedCacheMemory() const override { return {}; }

	const Clock::time_point end = Clock::now() + std::chrono::minutes(1);
};

Bound ExtractColumn(const vector<LogicalType> &types, column_t column) {
	return make_uniq<BoundColumnRefExpression>(types[column], ColumnBinding(0, column));
}

shared_ptr<const Dimension> DimensionOver(ClientContext &context, const ExtractHeader &header,
                                          const shared_ptr<Snapshot> &rows, const ExpressionSettings &settings) {
	auto dimension = make_uniq<Dimension>();
	dimension->relation = "extract " + header.slot;
	std::tie(dimension->is_extract, dimension->allows_duplicates) = std::tuple(true, header.allows_duplicates);
	dimension->distinct.assign(rows->ColumnCount(), rows->RowCount());
	column_t next = 0;
	for (bool matches_null : header.matches_null) {
		dimension->keys.push_back(ExtractColumn(header.types, next++));
		dimension->matches_null.push_back(matches_null);
	}
	if (auto &flags = header.bounds; !flags.empty()) {
		dimension->from = {ExtractColumn(header.types, next), flags[0] != 0, flags[1] != 0};
		dimension->until = {ExtractColumn(header.types, next + 1), flags[2] != 0, flags[3] != 0};
	}
	// The sender has indexed the same keys, so only this worker's memory can stand against it.
	if (!dimension->Seal(rows, settings) || !(dimension->index = JoinIndex::Of(context, *dimension))) {
		throw OutOfMemoryException("a worker has no room for the index of a joined relation");
	}
	return shared_ptr<const Dimension>(dimension.release());
}

} // namespace

struct SentDimensions::Rows final : CachedObject {
	static constexpr lbx_cached_kind KIND = LBX_CACHED_JOIN_EXTRACT;
	static string ObjectType() { return "lbx_sent_extract"; }
	string GetObjectType() override { return ObjectType(); }
	optional_idx GetEstimatedCacheMemory() const override { return name.size() + chunks.size(); }

	vector<LogicalType> types;
	// Empty if they were given up after `bytes`.
	string chunks;
	idx_t bytes = 0;
};

string SentDimensions::Extract::Name() const {
	auto name = dimension->definition + " at " + dimension->version;
	for (auto &[column, lookup] : columns) {
		// Relations without rows all have one version.
		name += " " + std::to_string(lookup.size()) + ":" + lookup + dimension->Rows()->types[column].ToString();
	}
	return name;
}

string SentDimensions::Extract::Slot() const {
	auto hash = CombineHash(ProcessNonce(), Hash(dimension->definition.data(), dimension->definition.size()));
	for (auto &column : columns) {
		hash = Hash(hash + column.first);
	}
	return std::to_string(hash % CACHED_EXTRACTS_MAX);
}

shared_ptr<SentDimensions::Rows> SentDimensions::Extract::Serialized(ClientContext &context, idx_t bytes_max) const {
	auto &cache = CachedObjects::Of(context);
	auto name = Name(), slot = Slot();
	auto rows = cache.Get<Rows>(slot);
	if (!rows || rows->name != name || (rows->chunks.empty() && rows->bytes <= bytes_max)) {
		rows = make_shared_ptr<Rows>();
		auto outputs = dimension->IndexedValues();
		vector<Bound> read;
		for (auto &column : columns) {
			outputs.push_back(read.emplace_back(ExtractColumn(dimension->Rows()->types, column.first)).get());
		}
		for (auto output : outputs) {
			rows->types.push_back(output->return_type);
		}
		MemoryStream stream(BufferAllocator::Get(context));
		dimension->Scan(context, {}, outputs, [&](DataChunk &values, const uint32_t *) {
			// A holder has each row's own copy of a value, which is what the limit must count.
			values.Flatten();
			WriteChunk(stream, values);
			return stream.GetPosition() <= bytes_max;
		});
		EndRows(stream);
		std::tie(rows->name, rows->bytes) = std::tuple(name, stream.GetPosition());
		rows->chunks.assign(const_char_ptr_cast(stream.GetData()), rows->bytes <= bytes_max ? rows->bytes : 0);
		rows->relation = dimension->relation;
		rows->source = dimension->Rows();
		cache.Put(slot, rows);
	} else {
		rows->hits++;
	}
	return rows->bytes <= bytes_max ? rows : nullptr;
}

Bound SentDimensions::Encode(const Expression &expression) {
	auto copy = expression.Copy();
	EncodeInPlace(copy);
	return copy;
}

void SentDimensions::EncodeInPlace(Bound &expression) {
	ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { EncodeInPlace(child); });
	auto lookup = LookupOf(*expression);
	if (!lookup) {
		return;
	}
	auto is_same = [&](const Extract &own) {
		return own.dimension->definition == lookup->dimension->definition &&
		       own.dimension->version == lookup->dimension->version;
	};
	uint64_t number = std::find_if(extracts.begin(), extracts.end(), is_same) - extracts.begin();
	if (number == extracts.size()) {
		extracts.push_back({lookup->dimension});
	}
	auto encoded = make_uniq<BoundOperatorExpression>(ExpressionType::PLACEHOLDER, expression->return_type);
	encoded->children = std::move(expression->Cast<BoundFunctionExpression>().children);
	uint32_t column = lookup->numbers_key ? KEY_NUMBER : HAS_PARTNER;
	if (lookup->column.IsValid()) {
		column = lookup->column.GetIndex();
		extracts[number].columns[column] = ConstantText(*encoded->children.back());
	}
	encoded->children.back() = make_uniq<BoundConstantExpression>(Value::UBIGINT(number << 32 | column));
	expression = std::move(encoded);
}

bool SentDimensions::Fit(ClientContext &context, idx_t bytes_max) const {
	for (auto &extract : extracts) {
		auto rows = extract.Serialized(context, bytes_max);
		if (!rows) {
			return false;
		}
		bytes_max -= rows->bytes;
	}
	return true;
}

void SentDimensions::Write(ClientContext &context, MemoryStream &stream, idx_t bytes_max, bool with_all_rows) const {
	stream.Write<uint32_t>(extracts.size());
	for (auto &extract : extracts) {
		auto &dimension = *extract.dimension;
		auto rows = extract.Serialized(context, bytes_max);
		if (!rows) {
			throw BinderException("lbx:replan relation \"%s\" has grown too large to be sent", dimension.relation);
		}
		bytes_max -= rows->bytes;
		ExtractHeader header{rows->name, extract.Slot(), rows->types};
		for (auto &column : extract.columns) {
			header.columns.push_back(column.first);
		}
		header.matches_null.assign(dimension.matches_null.begin(), dimension.matches_null.end());
		if (dimension.HasValidity()) {
			header.bounds = {dimension.from.is_inclusive, dimension.from.is_open_if_null, dimension.until.is_inclusive,
			                 dimension.until.is_open_if_null};
		}
		header.allows_duplicates = dimension.allows_duplicates;
		header.bytes = with_all_rows || rows->bytes <= ALWAYS_SENT_BYTES_MAX ? rows->bytes : 0;
		WriteObject(stream, header);
		stream.WriteData(const_data_ptr_cast(rows->chunks.data()), header.bytes);
	}
}

string SentDimensions::SuspensionSlot(const string &fact) const {
	// A template's instance has its terms in another order.
	std::set<string> parts{fact};
	for (auto &extract : extracts) {
		parts.insert(extract.dimension->relation);
		for (auto &column : extract.columns) {
			parts.insert(extract.dimension->relation + " " + std::to_string(column.first));
		}
	}
	return std::to_string(Hash(StringUtil::Join(parts, ",").c_str()) % CACHED_EXTRACTS_MAX);
}

void SentDimensions::Suspend(ClientContext &context, const string &fact) const {
	ObjectCache::GetObjectCache(context).PutWithTypePrefix<Suspension>(SuspensionSlot(fact),
	                                                                   make_shared_ptr<Suspension>());
}

bool SentDimensions::AreSuspended(ClientContext &context, const string &fact) const {
	auto suspension = ObjectCache::GetObjectCache(context).GetWithTypePrefix<Suspension>(SuspensionSlot(fact));
	return suspension && Suspension::Clock::now() < suspension->end;
}

bool ReceivedDimensions::Read(ClientContext &context, MemoryStream &stream, const ExpressionSettings &settings) {
	auto &cache = CachedObjects::Of(context);
	for (auto left = stream.Read<uint32_t>(); left > 0; left--) {
		auto header = ReadObject<ExtractHeader>(stream, context);
		auto end = stream.GetPosition() + header->bytes;
		auto rows = cache.Get<ReceivedRows>(header->slot);
		if (!rows || rows->name != header->name) {
			if (header->bytes == 0) {
				return false;
			}
			rows = make_shared_ptr<ReceivedRows>();
			rows->name = header->name;
			rows->held = HoldRows(context, header->types, [&](DataChunk &chunk) { return ReadChunk(stream, chunk); });
			cache.Put(header->slot, rows);
		} else {
			rows->hits++;
		}
		stream.SetPosition(end);
		extracts.push_back({DimensionOver(context, *header, rows->held.rows, settings), std::move(header->columns)});
	}
	return true;
}

void ReceivedDimensions::Decode(Bound &expression) const {
	ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { Decode(child); });
	if (expression->GetExpressionType() != ExpressionType::PLACEHOLDER) {
		return;
	}
	auto arguments = std::move(expression->Cast<BoundOperatorExpression>().children);
	auto code = UBigIntValue::Get(*ConstantOf(*arguments.back()));
	arguments.pop_back();
	auto &[dimension, columns] = extracts[code >> 32];
	optional_idx column;
	if (idx_t from_end = columns.end() - std::find(columns.begin(), columns.end(), uint32_t(code)); from_end > 0) {
		column = dimension->Rows()->ColumnCount() - from_end;
	}
	expression = Lookup(dimension, column, uint32_t(code) == KEY_NUMBER).Call(std::move(arguments));
}

} // namespace lbx
