#pragma once
#include "lbx_bits.h"
#include "lbx_kernel_ids.h"
#include "lbx_kernel_request.h"
