// A plugin includes headers of the plugins that Package.swift gives it, by their path below Sources, and of no others.
internal import Foundation

struct IncludeRule {
    let house: House

    func violations(_ file: SourceFile) -> [Violation] {
        guard file.isC, let room = file.room.flatMap({ house.byName[$0] }) else { return [] }
        return file.lines.enumerated().compactMap { index, line in
            guard line.hasPrefix("#include \""), let included = line.split(separator: "\"").dropFirst().first,
                let owner = plugin(of: String(included), from: file.path), owner != room.name,
                !room.uses.contains(owner)
            else { return nil }
            let message = "\(room.name) includes \(owner), which Package.swift does not give it"
            return Violation(path: file.path, line: index + 1, message: message)
        }
    }

    private func plugin(of included: String, from path: String) -> String? {
        var parts: [Substring] = included.hasPrefix("..") ? path.split(separator: "/").dropLast() : ["Sources"]
        for part in included.split(separator: "/") {
            if part == ".." { _ = parts.popLast() } else { parts.append(part) }
        }
        let resolved = parts.joined(separator: "/")
        return house.rooms.first { $0.kind == .plugin && resolved.hasPrefix("Sources/\($0.path)/") }?.name
    }
}
