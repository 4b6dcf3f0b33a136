// What a connection knows of the client's session and of the statement that runs, whatever its dialect.
#pragma once
#include "drafts.hpp"
#include "replay.hpp"

#include "duckdb/main/client_context.hpp"
#include "duckdb/main/client_context_state.hpp"
#include "duckdb/transaction/meta_transaction.hpp"

namespace lbx {

class ConnectionState final : public duckdb::ClientContextState {
public:
	// now() of the client's transaction, in microseconds since 1970; 0 is that of the engine's own.
	int64_t moment = 0;
	// The number of the client's session.
	int32_t session = 0;
	shared_ptr<Replay> replay;
	shared_ptr<Drafts> drafts;
	// Set when a plan is made that calls a function whose statements the session runs.
	bool calls_session = false;
	// When the engine's transaction began, which is when the statement did.
	duckdb::timestamp_t statement_start{0};
	// While a statement is planned once more after an internal error: scans tell nothing of their values. The optimiser
	// loses track of columns when it takes out a join that statistics show to match nothing.
	bool hides_statistics = false;
	// The catalog of a view that was looked up since this was last cleared.
	optional_ptr<duckdb::Catalog> viewed;

	static shared_ptr<ConnectionState> Of(ClientContext &context) {
		return context.registered_state->GetOrCreate<ConnectionState>("lbx_connection");
	}

	void TransactionBegin(duckdb::MetaTransaction &transaction, ClientContext &) override {
		statement_start = replay ? replay->Started(transaction.start_timestamp) : transaction.start_timestamp;
		if (moment != 0) {
			transaction.start_timestamp = duckdb::timestamp_t(moment);
		}
	}
};

} // namespace lbx
