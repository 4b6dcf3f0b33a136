// These files are compiled as one translation unit.
#include "../normal_form/labelled_unnests.cpp"
#include "../normal_form/lateral_unnests.cpp"
#include "../normal_form/list_calls.cpp"
#include "../normal_form/list_subqueries.cpp"
#include "../normal_form/nested_paths.cpp"
#include "../normal_form/path_indexes.cpp"
#include "../normal_form/stored_fields.cpp"
#include "../normal_form/unique_labels.cpp"
