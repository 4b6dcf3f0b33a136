// Lookups at the holders of a spread dataset. The worker with the session has the dimensions, at the statement's
// snapshot and under its row policies. It sends an extract of each: the keys, validity ranges and looked-up columns of
// the rows that can be partners. Holders cache extracts by name, so the rows of a large one travel only after a holder
// has said that it lacks them.
//
// In a sent expression a lookup is an operator of the type PLACEHOLDER, whose last operand tells the extract and
// column.
#pragma once
#include "Plugins/AccelerationBasics/lookups/lookups.hpp"

#include "duckdb/common/serializer/memory_stream.hpp"

namespace lbx {

class SentDimensions {
public:
	// A copy of the expression that can be serialized. Notes what it reads.
	Bound Encode(const Expression &expression);
	bool IsEmpty() const { return extracts.empty(); }
	// Whether the extracts together take at most so many bytes.
	bool Fit(ClientContext &context, idx_t bytes_max) const;
	// With the rows of small extracts, or of all. Throws "lbx:replan" if one has outgrown `bytes_max`.
	void Write(ClientContext &context, duckdb::MemoryStream &stream, idx_t bytes_max, bool with_all_rows) const;
	// For a minute, new plans join these columns to the fact in another way, whatever their versions.
	void Suspend(ClientContext &context, const string &fact) const;
	bool AreSuspended(ClientContext &context, const string &fact) const;

private:
	struct Rows;
	struct Extract {
		shared_ptr<const Dimension> dimension;
		// With the name of its lookup, which has the version of its values.
		std::map<column_t, string> columns;

		// Equal names mean equal rows, whichever process has made them.
		string Name() const;
		// In the object cache, where a newer version replaces the one before.
		string Slot() const;
		// Null if they take more.
		shared_ptr<Rows> Serialized(ClientContext &context, idx_t bytes_max) const;
	};

	void EncodeInPlace(Bound &expression);
	string SuspensionSlot(const string &fact) const;

	vector<Extract> extracts;
};

class ReceivedDimensions {
public:
	// False if the rows of an extract were neither sent nor cached.
	bool Read(ClientContext &context, duckdb::MemoryStream &stream, const ExpressionSettings &settings);
	void Decode(Bound &expression) const;

private:
	struct Extract {
		shared_ptr<const Dimension> dimension;
		// By their numbers at the sender. They are the last columns of its rows.
		vector<column_t> columns;
	};

	vector<Extract> extracts;
};

} // namespace lbx
