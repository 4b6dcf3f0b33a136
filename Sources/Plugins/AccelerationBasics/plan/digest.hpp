// Digests of plans and expressions. Stored rows are served wherever two digests are equal, so they are cryptographic.
#pragma once
#include "plan_walks.hpp"
#include "lbx_planner.h"

namespace lbx {

struct Digest : lbx_digest {
	Digest(lbx_digest value = {}) : lbx_digest(value) {}
	bool operator==(const Digest &other) const { return low == other.low && high == other.high; }
	bool operator<(const Digest &other) const { return std::tie(high, low) < std::tie(other.high, other.low); }
	string Text() const;
};

class DigestWriter {
public:
	using ColumnDigests = std::function<std::optional<Digest>(const duckdb::ColumnBinding &)>;

	DigestWriter &Add(uint64_t number);
	DigestWriter &Add(const string &text);
	DigestWriter &Add(const std::optional<Digest> &digest);
	DigestWriter &Add(const LogicalType &type);
	DigestWriter &Add(const duckdb::Value &value);
	DigestWriter &Add(const Expression &expression, const ColumnDigests &columns);
	DigestWriter &Add(const vector<duckdb::BoundOrderByNode> &orders, const ColumnDigests &columns);
	// What an operator other than a scan or the reader of a WITH item has besides its inputs and expressions.
	DigestWriter &AddOptions(duckdb::LogicalOperator &op);
	// In any order.
	DigestWriter &AddSet(vector<std::optional<Digest>> digests);
	// Nothing if something was added whose value depends on more than was written.
	std::optional<Digest> Finish() const;
	bool HasSameBytes(const DigestWriter &other) const { return bytes == other.bytes; }

	bool is_complete = true;

private:
	string bytes;
};

} // namespace lbx
