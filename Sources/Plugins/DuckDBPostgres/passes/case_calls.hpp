// Calls that change or ignore case follow the collation of their arguments:
//
//   lower(code)            case(code, 'C', 'lower')
//   code ILIKE 'ä%'        case(code, 'C', 'lower') LIKE case('ä%', 'C', 'lower')
//   code ~* 'a'            ascii(code) ~* 'a'
#pragma once
#include "../functions/binding.hpp"
#include "collation_catalog.hpp"

namespace lbx::collating {

// Whether the engine's own function may give another result than PostgreSQL's under this collation.
bool DependsOnCase(ClientContext &context, duckdb::BoundFunctionExpression &call, const Collation &collation);
// Replaces such a call.
void FollowCase(ClientContext &context, Bound &call, const Collation &collation);

} // namespace lbx::collating
