// The order of tsvector and tsquery, as keys of bytes. PostgreSQL's order follows from how it stores the values: the
// smaller one comes first, and within a value larger numbers come before smaller ones.
#include "search_order.hpp"

#include "search.hpp"

#include "duckdb/planner/collation_binding.hpp"

namespace lbx {

using namespace duckdb;

namespace {

void AppendAscending(string &key, uint32_t number) {
	for (int shift = 24; shift >= 0; shift -= 8) {
		key += char(number >> shift);
	}
}

void AppendDescending(string &key, uint32_t number) {
	AppendAscending(key, ~number);
}

// Stored bytes, the number of lexemes, then each lexeme with its positions.
string DocumentKey(const Row &row) {
	// A lexeme has an entry of four bytes. Its positions and their count have two bytes each, at an even offset.
	constexpr uint32_t ENTRY_BYTES = 4, POSITION_BYTES = 2;
	auto document = Document::Read(row.Text(0));
	uint32_t bytes = 0;
	string lexemes;
	for (auto &[lexeme, places] : document.lexemes) {
		bytes += lexeme.size();
		bytes += places.empty() ? 0 : bytes % 2 + POSITION_BYTES * (places.size() + 1);
		lexemes += char(places.empty()) + lexeme + '\0';
		AppendDescending(lexemes, places.size());
		for (auto [position, weight] : places) {
			AppendDescending(lexemes, position << 2 | weight);
		}
	}
	string key;
	AppendAscending(key, bytes + ENTRY_BYTES * document.lexemes.size());
	AppendAscending(key, document.lexemes.size());
	return key + lexemes;
}

// The checksum that PostgreSQL keeps of a query's words: CRC-32's reflected table, but shifted to the left.
uint32_t LexemeChecksum(const string &lexeme) {
	constexpr uint32_t POLYNOMIAL = 0xEDB88320;
	uint32_t checksum = ~0u;
	for (uint8_t byte : lexeme) {
		uint32_t entry = checksum >> 24 ^ byte;
		for (int bit = 0; bit < 8; bit++) {
			entry = entry >> 1 ^ (entry & 1 ? POLYNOMIAL : 0);
		}
		checksum = entry ^ checksum << 8;
	}
	return ~checksum;
}

struct QueryTree {
	// An operator, then its right operand, then its left one.
	void Append(const Search &node) {
		static constexpr Search::Kind RANKS[] = {Search::PHRASE, Search::OR, Search::AND, Search::NOT, Search::LEXEME};
		nodes++;
		key += char(std::find(std::begin(RANKS), std::end(RANKS), node.kind) - RANKS);
		std::for_each(node.parts.rbegin(), node.parts.rend(), [&](const Search &part) { Append(part); });
		if (node.kind == Search::PHRASE) {
			AppendDescending(key, node.distance);
		} else if (node.kind == Search::LEXEME) {
			bytes += node.lexeme.size() + 1;
			// Checksums are compared as signed numbers.
			AppendDescending(key, LexemeChecksum(node.lexeme) ^ 1u << 31);
			key += node.lexeme + '\0';
		}
	}

	uint32_t nodes = 0;
	uint32_t bytes = 0;
	string key;
};

// The number of nodes, the bytes of its words, then the tree. PostgreSQL takes 'a:*' and 'a' for equal. Here the text
// decides last, since indexes and streams tell values apart by it.
string QueryKey(const Row &row) {
	QueryTree tree;
	if (auto search = Search::Read(row.Text(0)); search.kind != Search::EMPTY) {
		tree.Append(search);
	}
	string key;
	AppendAscending(key, tree.nodes);
	AppendAscending(key, tree.bytes);
	return key + tree.key + row.Copy(0);
}

bool PushSearchKey(ClientContext &context, Bound &source, const LogicalType &type, CollationType) {
	if (!IsSearchType(type)) {
		return false;
	}
	auto alias = source->GetAlias();
	source = OwnCall(context, "lbx_search_key", Arguments(CastTo(context, std::move(source), type)));
	source->SetAlias(alias);
	return true;
}

} // namespace

bool IsSearchType(const LogicalType &type) {
	return type.HasAlias() && (type.GetAlias() == "tsvector" || type.GetAlias() == "tsquery");
}

void AddSearchOrder(ClientContext &context, Functions &functions) {
	auto document = Aliased(LogicalTypeId::VARCHAR, "tsvector"), query = Aliased(LogicalTypeId::VARCHAR, "tsquery");
	functions.Add(Each("lbx_search_key", {document}, LogicalType::BLOB, DocumentKey));
	functions.Add(Each("lbx_search_key", {query}, LogicalType::BLOB, QueryKey));
	CollationBinding::Get(context).RegisterCollation(CollationCallback(PushSearchKey));
}

} // namespace lbx
