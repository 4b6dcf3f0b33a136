// A folder for each tenant. Export chooses these paths, but only those of models and pages have a meaning:
//
//   TENANT/tenant.sql
//   TENANT/KINDs/[SCHEMA.]NAME.sql    with the object's grants, policies, indexes and rollups
//   TENANT/models/SCHEMA.NAME.json
//   TENANT/pages/NAME.txt
internal import Base
internal import Definitions
internal import Platform

package struct SourceFile: Sendable, Equatable {
    /// Below its tenant's folder.
    package let path: String
    package let text: String

    package init(path: String, text: String) { (self.path, self.text) = (path, text) }

    static func path(of kind: Definition.Kind, schema: String, name: String) -> String {
        guard kind != .tenant else { return "tenant.sql" }
        let folder = String(kind.rawValue.map { $0 == " " ? "_" : $0 }) + (kind == .defaults ? "" : "s")
        let stem: String = (schema.isEmpty ? [name] : [schema, name]).map(fileName).joined(separator: ".")
        return "\(folder)/\(stem).\(kind == .model ? "json" : kind == .page ? "txt" : "sql")"
    }

    /// Any name as one part of a path, without dots.
    static func fileName(_ name: String) -> String {
        name.unicodeScalars.map { scalar -> String in
            guard scalar.isASCII else { return String(scalar) }
            return PercentEncoding.encoded(String(scalar).utf8) { byte in
                let character = Character(Unicode.Scalar(byte))
                return character.isLetter || character.isNumber || "_-@".contains(character)
            }
        }.joined()
    }

    /// The model or page that it is; nil for SQL.
    var savedKey: DefinitionKey? {
        guard !path.lowercased().hasSuffix(".sql") else { return nil }
        let file: Substring = path.split(separator: "/").last ?? ""
        let parts: [String] = file.split(separator: ".").dropLast().map { PercentEncoding.lenientlyDecoded(String($0)) }
        guard path.lowercased().hasSuffix(".json") else {
            return DefinitionKey(.page, name: parts.joined(separator: "."))
        }
        return DefinitionKey(.model, schema: parts.dropLast().last ?? "public", name: parts.last ?? "")
    }
}

package struct ConfigurationFolder: Sendable {
    private static let fileBytesMax: Int = 16 << 20
    private static let depthMax: Int = 16
    /// Of the files that are not SQL, by their folder.
    private static let endings: [String: String] = ["models": ".json", "pages": ".txt"]

    let path: String

    package init(_ path: String) { self.path = path }

    var exists: Bool { Files.exists(path) }

    func create() throws(LeibrixError) { try Files.createDirectory(path) }

    /// Those that have a file.
    func tenants() throws(LeibrixError) -> [String: [SourceFile]] {
        var found: [String: [SourceFile]] = [:]
        for entry in try Files.list(path) where !entry.name.hasPrefix(".") {
            guard try Self.status("\(path)/\(entry.name)").isDirectory else {
                guard entry.name.lowercased().hasSuffix(".sql") else { continue }
                throw LeibrixError(
                    .configuration, "\(path)/\(entry.name) belongs to no tenant",
                    hint: "Move it into a tenant's folder, such as \(path)/default.")
            }
            let files: [SourceFile] = try files(in: "\(path)/\(entry.name)", below: [])
            if !files.isEmpty { found[PercentEncoding.lenientlyDecoded(entry.name)] = files }
        }
        return found
    }

    private func files(in root: String, below: [String]) throws(LeibrixError) -> [SourceFile] {
        var found: [SourceFile] = []
        for name in try Files.list(([root] + below).joined(separator: "/")).map(\.name).sorted() {
            let relative: String = (below + [name]).joined(separator: "/")
            guard !name.hasPrefix(".") else { continue }
            let status: Files.Status = try Self.status("\(root)/\(relative)")
            let ending: String = Self.endings[below.joined(separator: "/").lowercased()] ?? ".sql"
            guard status.isDirectory || [ending, ".sql"].contains(where: name.lowercased().hasSuffix) else { continue }
            guard below.count < Self.depthMax, status.size <= Self.fileBytesMax else {
                throw LeibrixError(
                    .limitExceeded, "\(root)/\(relative) is too large, or lies too deep",
                    hint: "A file has up to 16 MB, below up to \(Self.depthMax) folders.")
            }
            if status.isDirectory {
                found += try files(in: root, below: below + [name])
            } else if let text = String(validating: try Files.read("\(root)/\(relative)"), as: UTF8.self) {
                // Editors on Windows begin a file with a byte order mark.
                found.append(SourceFile(path: relative, text: String(text.unicodeScalars.drop { $0 == "\u{FEFF}" })))
            } else {
                throw LeibrixError(.configuration, "\(root)/\(relative) is not UTF-8", hint: "Convert it.")
            }
        }
        return found
    }

    /// What cannot be read may have definitions, which --prune would drop.
    private static func status(_ path: String) throws(LeibrixError) -> Files.Status {
        if let status = Files.status(path) { return status }
        throw LeibrixError(
            .configuration, "\(path) cannot be read",
            hint: "If it is a symbolic link, restore its target or remove it.")
    }

    /// Leaves equal files alone, and deletes the `old` ones that are not among the new.
    func write(_ files: [SourceFile], of tenant: String, replacing old: [SourceFile]) throws(LeibrixError) {
        let root = "\(path)/\(SourceFile.fileName(tenant))"
        var former = Dictionary(uniqueKeysWithValues: old.map { ($0.path, $0.text) })
        var folders: Set<String> = []
        for file in files where former.removeValue(forKey: file.path)?.utf8.elementsEqual(file.text.utf8) != true {
            let folder: String = ([root[...]] + file.path.split(separator: "/").dropLast()).joined(separator: "/")
            if folders.insert(folder).inserted { try Files.createDirectory(folder) }
            try Files.replace("\(root)/\(file.path)", with: Array(file.text.utf8))
        }
        for gone in former.keys { try Files.remove("\(root)/\(gone)") }
    }
}
