public import Catalog
package import Confinement

/// What catalogs of a tenant may reach.
public struct SourceAccess: Sendable {
    /// Folders and buckets that the instance which reads sources is held to, whatever links or metadata name; nil: it may read all.
    public var directories: [String]?
    /// Asked for each place that a catalog's options name, whenever its source is about to be read.
    public var check: PlaceCheck
    /// Whether its catalogs may ask for the server's own AWS credentials.
    public var mayUseAWSCredentials = false
    /// The environment variables with those credentials, as "NAME=value".
    package var awsVariables: [String] = []
    /// The JDBC drivers that its catalogs may use.
    package var jdbcDrivers: [String] = []
    /// Where its loaders may connect; nil: anywhere.
    package var addresses: AddressPolicy?

    public init(directories: [String]?, check: @escaping PlaceCheck) {
        self.directories = directories
        self.check = check
    }
}
