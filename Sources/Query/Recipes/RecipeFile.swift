// What a database has learned, on disk (docs/contributing/formats/rollups.md). Losing it costs only time.
package import Base
internal import ColumnStore
internal import Platform
package import QueryChecks

package struct RecipeFile: Sendable {
    package struct Contents: Sendable, Equatable {
        package var recipes: [Recipe] = []
        /// The accelerator's advice, by the name of a table.
        package var indexes: [String: [JSON]] = [:]
        package var distrusted: [ShapeName: Distrust] = [:]
        /// Recipes are running in the background, and are left out meanwhile.
        package var isReplaying: Bool = false

        package init() {}
    }

    private static let format: JSON = 1

    private let folder: String
    package let path: String
    private let owner: JSON
    private let release: JSON

    package init(folder: String, tenant: String, database: String, release: String) {
        (self.folder, path) = (folder, folder + "/learned")
        (owner, self.release) = ([.string(tenant), .string(database)], .string(release))
    }

    /// Empty if there is no file. Throws for one that is damaged or foreign.
    package func read() throws(LeibrixError) -> Contents {
        func refusal(_ reason: String) -> LeibrixError {
            LeibrixError(.invalidValue, "the file of learned statements \(reason)", hint: "They are learned again.")
        }
        var contents: Contents = Contents()
        guard let size = Files.status(path)?.size else { return contents }
        guard size <= RecipeLimits.fileBytesMax else { throw refusal("is too large") }
        let bytes: [UInt8] = try Files.read(path)
        let body: [UInt8] = Array(bytes.drop { $0 != UInt8(ascii: "\n") }.dropFirst())
        guard bytes.starts(with: Self.header(of: body)), let json = try? JSON.parse(utf8: body) else {
            throw refusal("is damaged")
        }
        guard json["format"] == Self.format else { throw refusal("has an unknown format") }
        guard json["owner"] == owner else { throw refusal("is that of another database") }
        contents.recipes = (json["recipes"]?.array ?? []).compactMap(Recipe.init(json:))
        contents.isReplaying = json["replaying"] == true
        for table in json["indexes"]?.members ?? [] { contents.indexes[table.name] = table.value.array }
        // Another release may have mended those plans.
        for entry in json["distrusted"]?.array ?? [] where json["release"] == release {
            guard let name = ShapeName(json: entry["shape"]), let plans = entry["plans"]?.integer else { continue }
            contents.distrusted[name] = Distrust(rawValue: UInt8(truncatingIfNeeded: plans))
        }
        return contents
    }

    package func write(_ contents: Contents) throws(LeibrixError) {
        let json: JSON = [
            "format": Self.format, "owner": owner, "release": release, "replaying": .bool(contents.isReplaying),
            "recipes": Self.fitting(contents.recipes.map(\.json)),
            "indexes": .object(contents.indexes.map { JSON.Member($0, .array($1)) }),
            "distrusted": Self.fitting(
                contents.distrusted.map { ["shape": $0.json, "plans": .integer(Int64($1.rawValue))] }),
        ]
        let body: [UInt8] = Array(json.text().utf8)
        try Files.createDirectory(folder)
        try Files.replace(path, with: Self.header(of: body) + body)
    }

    private static func header(of body: [UInt8]) -> [UInt8] {
        Array("\(String(Checksum.xxh3(body.span), radix: 16))\n".utf8)
    }

    static func fitting(_ entries: [JSON]) -> JSON {
        var (kept, room): ([JSON], Int) = ([], RecipeLimits.savedBytesMax)
        for entry in entries {
            let bytes: Int = entry.text().utf8.count
            guard bytes <= room else { continue }
            kept.append(entry)
            room -= bytes
        }
        return .array(kept)
    }
}
