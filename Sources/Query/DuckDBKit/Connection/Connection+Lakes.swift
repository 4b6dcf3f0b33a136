// For the instances that read the files of lakes: see lbx_lakes.h.
internal import CDuckDB

extension Connection {
    /// Once an instance.
    package func installFilePruning() { unsafe lbx_file_pruning_install(handle) }

    /// Lets this connection's queries skip a Parquet file in which every row has such a time.
    package func promise(_ micros: ClosedRange<Int64>, ofColumn column: String, inFile path: String) {
        unsafe lbx_file_pruning_add(handle, path, column, micros.lowerBound, micros.upperBound)
    }

    /// Once an instance.
    package func refuseAddressOptions() { unsafe lbx_refuse_address_options(handle) }
}
