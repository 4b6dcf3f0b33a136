// Expat, for the answers of object stores.
#pragma once
#include <expat.h>
