// What every host of the kernels lends them. host.cpp has the definitions.
#pragma once
#include "operators.hpp"
#include "Query/CScanKernels/include/lbx_kernel_ids.h"

namespace lbx {

// Calls `task` once for each index, on up to `workers` threads, until it returns false. It must not throw.
bool RunInParallel(ClientContext &context, size_t count, size_t workers,
                   const std::function<bool(size_t index, size_t worker)> &task);
// See lbx_kernel_host.
bool DeferKernelBuild(ClientContext &context);
// In the layout of lbx_kernel_host's `evaluate`. Texts point into `format`.
void CopyKernelValues(const duckdb::UnifiedVectorFormat &format, PhysicalType type, idx_t count, const bool *nulls,
                      void *values);

// The base of a host. Its callbacks return to Swift, so they keep their first exception for later.
template <class Host>
class KernelCallbacks {
protected:
	lbx_kernel_host Callbacks(uint32_t workers, bool is_warm_up) {
		return {static_cast<Host *>(this),
		        workers,
		        Guarded<&Host::Parallel>,
		        Guarded<&Host::Enter>,
		        Guarded<&Host::Reserve>,
		        Guarded<&Host::Evaluate>,
		        Guarded<&Host::Emit>,
		        Guarded<&Host::DeferBuild>,
		        is_warm_up};
	}
	void RethrowFailure() const {
		if (failure) {
			std::rethrow_exception(failure);
		}
	}

	std::mutex lock;

private:
	template <auto METHOD, class... ARGUMENTS>
	static bool Guarded(void *self, ARGUMENTS... arguments) {
		auto &host = *static_cast<Host *>(self);
		try {
			return (host.*METHOD)(arguments...);
		} catch (...) {
			std::lock_guard<std::mutex> guard(host.lock);
			host.failure = host.failure ? host.failure : std::current_exception();
			return false;
		}
	}

	std::exception_ptr failure;
};

// For an aggregate with an ordering: the rows that pass its filters, in each row group that has any.
using SelectionVisitor = std::function<void(idx_t group, const uint64_t *bits, idx_t count)>;
void SelectRows(ClientContext &context, const EpochAggregate &aggregate, const SelectionVisitor &visit);

// The values that the kernels have looked up in dictionaries, for the running statement, since an id plan last reported
// them.
struct HashedKeys final : duckdb::ClientContextState {
	static HashedKeys &Of(ClientContext &context) {
		return *context.registered_state->GetOrCreate<HashedKeys>("lbx_hashed_keys");
	}
	void QueryBegin(ClientContext &) override { count = 0; }
	std::atomic<uint64_t> count{0};
};

} // namespace lbx
