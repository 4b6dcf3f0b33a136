internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform

/// The profiles of the files that belong to a table. Making it throws for a file that belongs but is malformed,
/// ambiguous, or still being written.
struct TableFiles {
    private static let unterminated = "the last line has no line end, and is taken to be complete"

    /// Those with columns; without rows only if no file has any.
    private(set) var members: [FileProfile] = []
    private(set) var strangers: Set<String> = []
    private(set) var notes: [FileNote] = []
    private(set) var isDivided = false

    init(
        _ files: [TextFile], _ given: FileOptions, _ served: ServedTable, _ context: ValueContext,
        _ connection: Connection
    )
        throws(LeibrixError)
    {
        var (files, options) = (files, given)
        // Earlier releases made one map of objects with over 200 keys.
        if !served.widens, served.names == ["json"], case .map? = served.columns.first?.type {
            for index in files.indices { files[index].keepsObjectsWhole = true }
        }
        // A dataset whose columns are numbered has files without a header.
        let numbered = served.columns.enumerated().count { $1.name == "column\($0 + 1)" }
        if given.hasHeader == nil, numbered > 0,
            numbered + (files.first?.partitionFolders.count ?? 0) >= served.columns.count
        {
            options = options.overridden(by: FileOptions(["header": "false"]))
        }
        var profiles = try files.map { file throws(LeibrixError) in
            try FileProfile.of(file, options, context, connection)
        }
        try unwrapRecords(&profiles, options, served, context, connection)
        for page in profiles where page.layout.isMarkup {
            let cause = "it is an HTML or XML document"
            guard profiles.contains(where: { !$0.layout.isMarkup }) else {
                throw LeibrixError(
                    .invalidValue, "\(page.file.path): line 1: \(cause), not a table", hint: "Download it again.")
            }
            leaveOut(FileNote(.leftOut, cause, file: page.file.path))
        }
        profiles.removeAll { $0.names.isEmpty || strangers.contains($0.file.path.bytewise) }
        dropRowless(&profiles)
        nameKeys(&profiles)
        profiles.alignRepeatedNames(with: served)
        profiles.keepEscapedNames(of: served)
        let membership = try TableMembership(
            profiles.map { ($0.file.member, Array($0.names[..<$0.ownCount])) }, served: served,
            given)
        notes += membership.notes
        for profile in profiles {
            if let note = membership.strangers[profile.file.path.bytewise] {
                leaveOut(note)
            } else {
                members.append(profile)
            }
        }
        isDivided = membership.isDivided
        // Parts without a header differ in what was taken for one.
        if isDivided,
            profiles.allSatisfy({ $0.doubt != nil && $0.file.member.series == profiles[0].file.member.series })
        {
            isDivided = false
        }
        guard !isDivided else { return }
        try check(served, given)
        try Amounts.checkCurrencies(members)
        try awaitEnds(served)
    }

    private mutating func leaveOut(_ note: FileNote) {
        strangers.insert(note.file?.bytewise ?? "")
        notes.append(note)
    }

    /// Half a header, or a line of an error message, must not add a column.
    private mutating func dropRowless(_ profiles: inout [FileProfile]) {
        let isRowless = { (profile: FileProfile) in profile.rows == 0 && profile.failure == nil }
        guard profiles.contains(where: isRowless), profiles.contains(where: { $0.rows > 0 }) else { return }
        let known = Set(Set(profiles.filter { !isRowless($0) }.flatMap(\.names)).map(ColumnDefinition.folded))
        for profile in profiles
        where isRowless(profile) && !known.isSuperset(of: profile.names.map(ColumnDefinition.folded)) {
            leaveOut(FileNote(.leftOut, "it has no rows, and its header is not the table's", file: profile.file.path))
        }
        profiles.removeAll(where: isRowless)
    }

    /// A quiet day's file of JSON Lines is one object, which may look like an envelope. The table's columns tell.
    private func unwrapRecords(
        _ profiles: inout [FileProfile], _ options: FileOptions, _ served: ServedTable, _ context: ValueContext,
        _ connection: Connection
    ) throws(LeibrixError) {
        guard profiles.contains(where: { $0.layout.json?.isEnvelope == true }) else { return }
        var columns = served.names
        for profile in profiles where profile.layout.json?.isEnvelope == false {
            columns.formUnion(profile.names.map(ColumnDefinition.folded))
        }
        for (index, profile) in profiles.enumerated() where profile.layout.json?.isEnvelope == true {
            let key = ColumnDefinition.folded(profile.layout.json?.arrayPath?.first ?? "")
            guard columns.contains(key), !profile.names.map(ColumnDefinition.folded).contains(key) else { continue }
            let whole = options.overridden(by: FileOptions(["records": "none"]))
            profiles[index] = try FileProfile.of(profile.file, whole, context, connection)
        }
    }

    /// Columns ignore case and need a name, and JSON's keys do neither. A key gets the same name in every file.
    private mutating func nameKeys(_ profiles: inout [FileProfile]) {
        let isTroubled = { (names: [String]) in
            names.contains("") || Set(names.map(ColumnDefinition.folded)).count < names.count
        }
        guard profiles.contains(where: { $0.layout.json != nil && isTroubled($0.names) }) else { return }
        var (chosen, taken): ([String: String], Set<String>) = ([:], [])
        for index in profiles.indices {
            let path = profiles[index].file.path
            profiles[index].names = profiles[index].names.map { key in
                if let known = chosen[key] { return known }
                var name = key.isEmpty ? "C\(chosen.count)" : key
                while !taken.insert(ColumnDefinition.folded(name)).inserted { name += "_1" }
                chosen[key] = name
                if name != key {
                    let message = "the key \(sqlString(key)) has this name, since columns need one and ignore case"
                    notes.append(FileNote(.warning, message, file: path, column: name))
                }
                return name
            }
        }
    }

    private mutating func check(_ served: ServedTable, _ given: FileOptions) throws(LeibrixError) {
        let certain = Set(members.filter { $0.doubt == nil }.map(\.names))
        var guesses: Set<FileNote> = []
        for profile in members {
            let path = profile.file.path
            // A header is none too doubtful that has the names of another file, or of the dataset.
            if let doubt = profile.doubt, !certain.contains(profile.names) {
                let names = Set(profile.names.map(ColumnDefinition.folded))
                guard !served.names.isEmpty, names.isSubset(of: served.names) || names.isSuperset(of: served.names)
                else { throw doubt.located(in: path) }
            }
            if let failure = profile.failure { throw failure }
            // Once the dataset has its columns, such a row is reported as the cause of their being text.
            if let doubt = profile.secondHeader, served.columns.isEmpty { throw doubt.located(in: path) }
            for var note in profile.layout.guesses(given: given).filter({ guesses.insert($0).inserted }) + profile.notes
            {
                note.file = path
                notes.append(note)
            }
        }
    }

    /// A last line without its end may be half a row: `10` of `1000`. Only time tells.
    private mutating func awaitEnds(_ served: ServedTable) throws(LeibrixError) {
        let open = members.filter { !$0.endsWithLineEnd }
        guard let first = open.first else { return }
        notes.insert(FileNote(.guess, Self.unterminated, file: first.file.path), at: 0)
        let isUnusual =
            served.widens && !served.columns.isEmpty && !served.notes.contains { $0.message == Self.unterminated }
        for profile in open {
            guard let modified = profile.file.modifiedNanos else { continue }
            let ageMS = Int(Clock.system.wallMicros() / 1_000 - modified / 1_000_000)
            let quietMS = isUnusual ? TextFileLimits.unusualQuietMS : TextFileLimits.quietMS
            guard abs(ageMS) < quietMS else { continue }
            if !isUnusual {
                Pause.milliseconds(quietMS - max(ageMS, 0))
                if Files.status(profile.file.path)?.modifiedNanos == modified { continue }
            }
            throw LeibrixError(
                .validationFailed, "\(profile.file.path): the file is still being written: its last line has no end",
                hint: "It is loaded by itself when the line ends, or has not changed for \(quietMS / 1_000) s.")
        }
    }
}
