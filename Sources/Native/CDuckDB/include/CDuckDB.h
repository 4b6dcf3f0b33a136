// DuckDB's C API of exactly the pinned version, and the scan shim of our own.
#pragma once
#include "lbx_found.h"

#include "lbx_arrow.h"

#include <duckdb.h>

#include "lbx_acceleration.h"
#include "lbx_adbc.h"
#include "lbx_dialect.h"
#include "lbx_generic.h"
#include "lbx_id_plans.h"
#include "lbx_indexes.h"
#include "lbx_invariant.h"
#include "lbx_lakes.h"
#include "lbx_ledger.h"
#include "lbx_patches.h"
#include "lbx_planner.h"
#include "lbx_remote.h"
#include "lbx_bounds.h"
#include "lbx_reruns.h"
#include "lbx_scan.h"
#include "lbx_stages.h"
#include "lbx_state.h"
#include "lbx_system.h"
#include "lbx_trust.h"
#include "lbx_user_aggregate.h"
