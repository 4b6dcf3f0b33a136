package import Base
internal import Columnar
internal import Glibc
internal import Platform

/// A bucket in a folder, which other machines may have mounted. Its file system must support flock.
package struct FolderBucket: Bucket {
    private static let lockWaitMS = 10_000
    private static let unfinishedSuffix = ".new"

    private let root: String

    package init(root: String) { self.root = root }

    package var location: String { "file://" + root }

    package func read(_ name: String) throws(LeibrixError) -> [UInt8]? {
        let path = try path(name)
        // In this order: the object may be created or deleted at any moment.
        guard Files.exists(path) else { return nil }
        do throws(LeibrixError) { return try Files.read(path) } catch {
            if Files.exists(path) { throw error }
            return nil
        }
    }

    package func write(_ name: String, _ bytes: [UInt8]) throws(LeibrixError) {
        _ = try publish(name, bytes) { (unfinished, path) throws(LeibrixError) in
            try Files.move(unfinished, to: path)
            return true
        }
    }

    package func create(_ name: String, _ bytes: [UInt8]) throws(LeibrixError) -> Bool {
        try publish(name, bytes) { (unfinished, path) throws(LeibrixError) in
            let lock = try takeLock()
            defer { withExtendedLifetime(lock) {} }
            if Files.exists(path) { return false }
            try Files.move(unfinished, to: path)
            return true
        }
    }

    package func delete(_ name: String) throws(LeibrixError) { try Files.remove(try path(name)) }

    package func names(in folder: String) throws(LeibrixError) -> [String] {
        guard Files.exists(try path(folder)) else { return [] }
        var found: [String] = []
        for entry in try Files.list(try path(folder)) where !entry.name.hasSuffix(Self.unfinishedSuffix) {
            found +=
                entry.isDirectory
                ? try names(in: "\(folder)/\(entry.name)").map { "\(entry.name)/\($0)" } : [entry.name]
        }
        return found
    }

    /// A folder that is not mounted must not pass for an empty archive.
    private func path(_ name: String) throws(LeibrixError) -> String {
        guard Files.status(root)?.isDirectory == true else {
            throw LeibrixError(
                .sourceUnavailable, "the archive's folder \(root) is not there", hint: "Create or mount it.")
        }
        return root + "/" + name
    }

    private func publish(
        _ name: String, _ bytes: [UInt8], _ putInPlace: (String, String) throws(LeibrixError) -> Bool
    ) throws(LeibrixError) -> Bool {
        let path = try path(name)
        try requireOwners(toWrite: name)
        let unfinished = path + "." + Value.hexadecimal(Random.bytes(8)) + Self.unfinishedSuffix
        try createFolders(of: name)
        defer { try? Files.remove(unfinished) }
        let file = try File(unfinished, .createNew)
        // Only now is it certain which volume the file is on.
        try requireOwners(toWrite: name)
        try unsafe file.write(bytes.span.bytes, at: 0)
        try file.sync()
        guard try putInPlace(unfinished, path) else { return false }
        try Files.syncDirectory(of: path)
        return true
    }

    /// The volume may be unmounted between two checks of the owner.
    private func requireOwners(toWrite name: String) throws(LeibrixError) {
        guard name.hasPrefix("owners/") || Files.exists(root + "/owners") else {
            throw LeibrixError(.sourceUnavailable, "the archive's folder \(root) is empty", hint: "Mount it.")
        }
    }

    /// Never creates the root: one that has just gone away would come back without its objects.
    private func createFolders(of name: String) throws(LeibrixError) {
        var folder = root
        for part in name.split(separator: "/").dropLast() {
            folder += "/" + part
            if unsafe mkdir(folder, 0o700) == 0 {
                try Files.syncDirectory(of: folder)
            } else if errno != EEXIST {
                throw .io("make directory", folder)
            }
        }
    }

    private func takeLock() throws(LeibrixError) -> any Sendable & AnyObject {
        for _ in 0..<Self.lockWaitMS {
            if let lock = try LinuxDisk().lockFile(root + "/lock") { return lock }
            Pause.milliseconds(1)
        }
        throw LeibrixError(.sourceUnavailable, "\(root)/lock stays locked", hint: "End the process that holds it.")
    }
}

func parentFolder(of path: String) -> String { String(path[..<(path.lastIndex(of: "/") ?? path.endIndex)]) }
