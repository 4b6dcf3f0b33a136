// What `leibrix up` remembers is in the control store, so that backups, archives and clusters have it too.
package import Base
package import ControlStore
internal import Platform

package enum UpRecord: String, CaseIterable {
    /// Which source the directory serves.
    case source = "up/source"
    /// How the source's new tables are imported.
    case importing = "up/import"
    /// What the source has ever allowed.
    case rights = "up/rights"

    /// Where releases before 0.8 kept them, in the data directory.
    static let earlierFiles: [UpRecord: String] = [.source: "up.source", .rights: "up.rights"]

    package func text(in state: ControlState) -> String? { state.settings[rawValue] }

    /// Blocks.
    package func write(_ text: String, to store: any ControlStore) throws(LeibrixError) {
        try store.commit([.put(.setting(name: rawValue, value: text))])
    }

    /// Writes the files of an earlier release into a store. They are newer than its records, since `migrate` deletes
    /// them. Returns their paths. Blocks.
    @discardableResult
    package static func adoptFiles(of directory: String, into store: any ControlStore) throws(LeibrixError) -> [String]
    {
        var paths: [String] = []
        for (record, name) in earlierFiles where Files.exists("\(directory)/\(name)") {
            try record.write(String(decoding: try Files.read("\(directory)/\(name)"), as: UTF8.self), to: store)
            paths.append("\(directory)/\(name)")
        }
        return paths
    }

    /// Blocks.
    package static func migrate(_ directory: String, _ store: any ControlStore) throws(LeibrixError) {
        for path in try adoptFiles(of: directory, into: store) {
            try Files.remove(path)
            try Files.syncDirectory(of: path)
        }
    }
}
