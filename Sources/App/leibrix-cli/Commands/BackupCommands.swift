// leibrix backup, verify, restore: a data directory, by its files, whether a server has it or not.
internal import Base
internal import Leibrix
internal import TableEngine
internal import WriteAheadLog

enum BackupCommand: Command {
    static let name = "backup"
    static let summary = "Back up a data directory (control store and tables), while its server runs or not."
    static let usage = "TARGET --data DIR [--incremental BASE]"
    static let flags = [
        Arguments.Flag("data", placeholder: "DIR", "The server's data directory."),
        Arguments.Flag("incremental", placeholder: "BASE", "An earlier backup: what it has is not copied, and it is needed to restore."),
    ]
    static let more = "Datasets are not in it: they are loaded again from their sources."

    static func run(_ arguments: Arguments) throws(LeibrixError) -> Int32 {
        let target = try BackupText.operand(arguments, "the backup's directory")
        let data = try BackupText.required(arguments, "data")
        let parts = try ServerBackup.make(data: data, to: target, base: arguments.value("incremental"))
        for part in parts {
            Console.write(
                "\(BackupText.tenant(part.folder)): \(part.tables.files) files, \(part.tables.bytesCopied) bytes copied, \(part.tables.inherited) files in bases\n"
                    + BackupText.range(part.tables))
        }
        return 0
    }
}

enum VerifyCommand: Command {
    static let name = "verify"
    static let summary = "Read a backup or a log archive whole, and check every checksum."
    static let usage = "BACKUP|URL"
    static let flags = ArchiveFlags.all
    static let more = "For an archive it prints the times that can be restored, and the gaps."

    static func run(_ arguments: Arguments) throws(LeibrixError) -> Int32 {
        let backup = try BackupText.operand(arguments, "a backup's directory")
        if ArchiveFlags.isArchive(backup) {
            let (lines, problems) = try RestoredDirectory.verify(backup, try ArchiveFlags.configuration(arguments))
            for line in lines { Console.write(line + "\n") }
            guard problems > 0 else { return 0 }
            throw LeibrixError(
                .corruptSegment, "objects of \(backup) are missing or damaged: \(problems)",
                hint: "Recover them from the bucket's versions. A running primary repairs the newest state by itself.")
        }
        for part in try ServerBackup.verify(backup) {
            Console.write("\(BackupText.tenant(part.folder)): \(part.tables.files) files are whole\n" + BackupText.range(part.tables))
        }
        return 0
    }
}

enum RestoreCommand: Command {
    static let name = "restore"
    static let summary = "Make a data directory of a backup, or of a log archive."
    static let usage = "BACKUP|URL --data NEW [--to LSN|TIME] [--tenant NAME] [--partial] [--resume]"
    static let flags = [
        Arguments.Flag("data", placeholder: "NEW", "The directory to make; it must not hold a server's data."),
        Arguments.Flag("to", placeholder: "LSN|TIME", "Stop behind the last commit before: 0/2A001000, or 2026-11-21T14:00:00Z (UTC). [everything]"),
        Arguments.Flag("tenant", placeholder: "NAME", "Whose tables --to is for; the others' are restored whole. [every tenant's, for a time]"),
            Arguments.Flag("partial", "Leave out the databases that an archive cannot restore, and name them."),
            Arguments.Flag("resume", "Do not pause mirrors, sources, sinks and retain: the original server is gone."),
        ] + ArchiveFlags.all

    static func run(_ arguments: Arguments) throws(LeibrixError) -> Int32 {
        let backup = try BackupText.operand(arguments, "a backup's directory")
        let data = try BackupText.required(arguments, "data")
        let lines =
            if ArchiveFlags.isArchive(backup) { try restore(archive: backup, data, arguments) } else {
                try restore(backup: backup, data, arguments)
            }
        if !arguments.has("resume") { Console.write(RestoredDirectory.pauseNotice(data) + "\n") }
        for line in lines { Console.write(line + "\n") }
        return 0
    }

    private static func restore(backup: String, _ data: String, _ arguments: Arguments) throws(LeibrixError) -> [String]
    {
        guard !arguments.has("partial") else {
            throw LeibrixError(.configuration, "--partial is for a log archive", hint: "Leave it out.")
        }
        return try ServerBackup.restore(
            backup, to: try goal(arguments.value("to")), tenant: arguments.value("tenant"), data: data,
            resumes: arguments.has("resume")
        ).map { "\(BackupText.tenant($0.folder)): every commit up to \($0.end)" }
    }

    private static func restore(archive url: String, _ data: String, _ arguments: Arguments) throws(LeibrixError)
        -> [String]
    {
        let text = arguments.value("to")
        let micros = text.flatMap(BackupText.micros)
        guard !arguments.has("tenant"), text == nil || micros != nil else {
            throw LeibrixError(
                .configuration, "an archive is restored whole, and --to must be a time",
                hint: "Write --to 2026-11-21T14:00:00Z (UTC), and leave --tenant out.")
        }
        return try RestoredDirectory.make(
            from: url, until: micros, isPartial: arguments.has("partial"), resumes: arguments.has("resume"),
            try ArchiveFlags.configuration(arguments, data: data))
    }

    private static func goal(_ text: String?) throws(LeibrixError) -> TableBackup.Goal {
        guard let text else { return .everything }
        if let position = LSN(text) { return .position(position) }
        if let micros = BackupText.micros(text) { return .time(micros) }
        throw LeibrixError(.configuration, "'\(text)' is no position and no time", hint: "Write 0/2A001000, or 2026-11-21T14:00:00Z.")
    }
}

/// How `restore` and `verify` reach an archive's bucket.
enum ArchiveFlags {
    static let all = [
        Arguments.Flag("archive-outage-wait", placeholder: "DURATION", "How long to wait for a failing store. [5min]"),
        Arguments.Flag("archive-endpoint", placeholder: "URL", "For s3://bucket/folder: the object store. [Amazon S3]"),
        Arguments.Flag("archive-region", placeholder: "NAME", "The bucket's region. [us-east-1]"),
        Arguments.Flag("archive-credentials-file", placeholder: "PATH", "File with KEY:SECRET for the bucket."),
        Arguments.Flag("archive-credential-chain", "Use this machine's AWS identity instead."),
    ]

    static func isArchive(_ operand: String) -> Bool { operand.hasPrefix("s3://") || operand.hasPrefix("file://") }

    static func configuration(_ arguments: Arguments, data: String? = nil) throws(LeibrixError) -> Configuration {
        let settings = ["archive.endpoint", "archive.region", "archive.credentials_file", "archive.credential_chain"]
            .compactMap(Setting.named)
        var flags = settings.compactMap { setting in
            (arguments.value(String(setting.flag.dropFirst(2))) ?? Environment.variables[setting.variable]).map {
                (name: setting.name, value: $0)
            }
        }
        if arguments.has("archive-credential-chain") {
            flags.removeAll { $0.name == "archive.credential_chain" }
            flags.append(("archive.credential_chain", "true"))
        }
        if let data { flags.append(("data", data)) }
        if let wait = arguments.value("archive-outage-wait") ?? Environment.variables["LEIBRIX_ARCHIVE_OUTAGE_WAIT"] {
            flags.append(("archive.outage_wait", wait))
        }
        return try Configuration.load(flags: flags, environment: [:], file: nil).configuration
    }
}

enum BackupText {
    static func operand(_ arguments: Arguments, _ what: String) throws(LeibrixError) -> String {
        guard let operand = arguments.operands.first, arguments.operands.count == 1 else {
            throw LeibrixError(.configuration, "\(what) is missing", hint: "See --help.")
        }
        return operand
    }

    static func required(_ arguments: Arguments, _ flag: String) throws(LeibrixError) -> String {
        guard let value = arguments.value(flag) else { throw LeibrixError(.configuration, "--\(flag) is missing", hint: "See --help.") }
        return value
    }

    /// A tenant's folder in a backup, for people.
    static func tenant(_ folder: String) -> String { folder.isEmpty ? "default tenant" : folder }

    static func range(_ summary: TableBackup.Summary) -> String { "commits from \(summary.from) to \(summary.to) can be restored\n" }

    /// YYYY-MM-DD, then T or a blank, HH:MM:SS, perhaps a fraction; in UTC, unless an offset such as +02 follows.
    static func micros(_ text: String) -> Int64? {
        if text.hasSuffix(" UTC") { return micros(String(text.dropLast(4))) }
        // A zone's name, such as MEZ, must not pass for Z.
        guard text.allSatisfy({ !$0.isLetter || "TtZ".contains($0) }) else { return nil }
        if let colon = text.firstIndex(of: ":"), let sign = text[colon...].firstIndex(where: { "+-".contains($0) }) {
            let fields = text[sign...].dropFirst().split(separator: ":", omittingEmptySubsequences: false)
            let numbers = fields.compactMap { $0.count == 2 && $0.allSatisfy(\.isNumber) ? Int64($0) : nil } + [0]
            guard fields.count <= 2, numbers.count == fields.count + 1, numbers[0] < 24, numbers[1] < 60 else {
                return nil
            }
            let offset = (numbers[0] * 60 + numbers[1]) * 60_000_000
            return micros(String(text[..<sign])).map { text[sign] == "+" ? $0 - offset : $0 + offset }
        }
        if let dot = text.lastIndex(of: "."), text[..<dot].count(where: { $0 == ":" }) == 2 {
            let digits = text[dot...].dropFirst().dropLast(text.hasSuffix("Z") ? 1 : 0)
            guard (1...9).contains(digits.count), digits.allSatisfy(\.isNumber),
                let fraction = Int64((digits + "00000").prefix(6))
            else { return nil }
            return micros(String(text[..<dot])).map { $0 + fraction }
        }
        let parts = text.split { !$0.isNumber }.compactMap { Int($0) }
        guard parts.count == 6, text.hasSuffix("Z") || text.last?.isNumber == true, (1...12).contains(parts[1]), (1...31).contains(parts[2]),
            parts[0] <= 9_999, parts[3] < 24, parts[4] < 60, parts[5] < 60
        else { return nil }
        let days = CivilDate(year: parts[0], month: parts[1], day: parts[2]).daysSinceEpoch
        guard CivilDate(daysSinceEpoch: days).day == parts[2] else { return nil }
        return (Int64(days) * 86_400 + Int64(parts[3] * 3_600 + parts[4] * 60 + parts[5])) * 1_000_000
    }
}
