#pragma once

namespace lbx {

// Gives access to a private member of DuckDB's, which an explicit instantiation may name.
template <class TAG, typename TAG::Type MEMBER>
struct Reveal {
	friend typename TAG::Type MemberOf(TAG) { return MEMBER; }
};

} // namespace lbx
