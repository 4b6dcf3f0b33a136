/// The name of the setting that has the largest id which a tenant's datasets and versions have had. It is committed with
/// each new one and is never deleted, so no id is given twice, whatever clocks say.
package enum LastDatasetID {
    package static let prefix: String = "dataset_ids/"

    /// `tenant` is escaped as a part of a path.
    package static func setting(tenant: String) -> String { "\(prefix)\(tenant)/last" }
}
