internal import Base

/// The network addresses that a tenant's connections may have.
package struct AddressPolicy: Sendable, Hashable {
    package struct Host: Sendable, Hashable {
        /// In lower case.
        package var name: String
        /// nil allows every port.
        package var port: UInt16?

        package init(name: String, port: UInt16?) { (self.name, self.port) = (name, port) }
    }

    package var hosts: [Host]
    /// As `scheme://bucket/folder`. Each allows the public endpoints of its cloud.
    package var buckets: [String]

    package init(hosts: [Host], buckets: [String]) { (self.hosts, self.buckets) = (hosts, buckets) }

    /// `name` is a numeric address, or a name in lower case that resolved to the address.
    package func allows(_ name: String, port: UInt16) -> Bool {
        let named = hosts.filter { $0.port == nil || $0.port == port }.map(\.name)
        if named.contains(name) { return true }
        return buckets.contains { uri in
            let parts = uri.lowercased().parts(between: "/")
            guard parts.count > 1 else { return false }
            // Virtual-hosted requests put the bucket in front of the endpoint.
            if named.contains(where: { name == "\(parts[1]).\($0)" }) { return true }
            return [80, 443].contains(port) && Self.isEndpoint(name, ofScheme: String(parts[0].dropLast()))
        }
    }

    /// Whether it allows everything that `other` does.
    package func covers(_ other: AddressPolicy) -> Bool {
        Set(hosts).isSuperset(of: other.hosts) && Set(buckets).isSuperset(of: other.buckets)
    }

    private static func isEndpoint(_ name: String, ofScheme scheme: String) -> Bool {
        func isBelow(_ domains: String...) -> Bool { domains.contains { name == $0 || name.hasSuffix("." + $0) } }
        switch scheme {
        case "s3", "s3a", "s3n":
            // Other names in these domains are customers' machines and load balancers.
            let labels = name.parts(between: ".")
            return isBelow("amazonaws.com", "amazonaws.com.cn") && !labels.contains("elb")
                && labels.contains { $0 == "s3" || $0.hasPrefix("s3-") }
        case "gs", "gcs": return isBelow("storage.googleapis.com")
        case "r2": return isBelow("r2.cloudflarestorage.com")
        case "az", "azure", "abfs", "abfss", "wasb", "wasbs":
            return isBelow("blob.core.windows.net", "dfs.core.windows.net", "fabric.microsoft.com")
        case "hf": return isBelow("huggingface.co", "hf.co")
        default: return false
        }
    }
}
