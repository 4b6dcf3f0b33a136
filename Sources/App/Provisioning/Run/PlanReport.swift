internal import Base
internal import Definitions
internal import SQLSyntax

/// A plan as a reviewer reads it. It has no value of a secret or a variable.
package enum PlanReport {
    package static func text(_ plan: TenantPlan, _ files: TenantConfiguration) -> String {
        guard plan.hasDrift else { return "" }
        var lines: [String] = ["Tenant \(plan.tenant)"]
        let signs: [Change.Verb: String] = [.create: "+", .change: "~", .reload: "!", .drop: "-"]
        for change in plan.changes {
            lines.append(
                "  \(signs[change.verb] ?? "") \(change.verb) \(change.title)"
                    + (change.discardsState ? ", which DISCARDS ITS STATE" : "")
                    + (change.interruptsServing ? ", whose old rows stop serving at the commit" : ""))
            guard let new = change.new else { continue }
            if change.revision.replaces || change.removes, ![.model, .page].contains(new.kind), let old = change.old {
                lines += former(old, of: new, files).map { indented("was: " + $0) }
            }
            let statements: [String] =
                [.model, .page].contains(new.kind) ? [] : change.drop + change.put + change.attach
            lines += statements.map { indented(shown($0, of: new, files)) }
        }
        if !plan.kept.isEmpty {
            lines += ["  Not in the files, and dropped only by --prune"] + plan.kept.map { "    \($0)" }
        }
        if !plan.access.isEmpty { lines.append("  Access") }
        lines += plan.access.map { change in
            let verb: String = change.direction == .differs ? "may see other data:" : change.direction.rawValue
            return "    \(change.role) \(verb) \(change.what)"
        }
        return lines.map { printable($0) + "\n" }.joined() + "\n"
    }

    package static func summary(_ plans: [TenantPlan], isDone: Bool) -> String {
        let (changes, kept) = (plans.flatMap(\.changes), plans.map(\.kept.count).reduce(0, +))
        guard !changes.isEmpty || kept > 0 else { return "No changes: the server matches the files." }
        let done: [Change.Verb: String] = [
            .create: "created", .change: "changed", .reload: "reloaded", .drop: "dropped",
        ]
        let counts: [String] = Change.Verb.allCases.map { verb in
            "\(changes.count { $0.verb == verb }) \(isDone ? done[verb] ?? "" : "to \(verb)")"
        }
        return (isDone ? "Applied: " : "Plan: ") + counts.joined(separator: ", ")
            + (kept > 0 ? "; \(kept) not in the files." : ".")
    }

    /// Nothing if the stored text may have an earlier value of a variable, which no option marks as one.
    private static func former(_ old: Definition, of new: Definition, _ files: TenantConfiguration) -> [String] {
        let before: [String] = old.statements.map { shown($0, of: new, files) }
        let after: [String] = new.statements.map { shown($0, of: new, files) }
        let unmarked: [Placeholder] = (files.placeholders[new.fileKey] ?? []).filter { $0.option == nil }
        return unmarked.contains { after.contains(where: $0.isIn) && !before.contains(where: $0.isIn) } ? [] : before
    }

    private static func shown(_ statement: String, of object: Definition, _ files: TenantConfiguration) -> String {
        let kind: Definition.Kind = object.kind
        return (try? SQLText(statement))?.withVariables(
            files.placeholders[object.fileKey] ?? [], byOption: kind.hasOptions
        ) {
            option, value in
            // A catalog's address is a secret only if it is a database's, or has a login.
            let isAddress: Bool = kind == .catalog && option == "uri" && !value.contains("@") && !value.contains("=")
            return kind.isSecret(option: option) && !isAddress ? Definition.hiddenValue : nil
        } ?? ""
    }

    private static func indented(_ text: String) -> String {
        text.split(whereSeparator: \.isNewline).map { "      " + $0 }.joined(separator: "\n")
    }

    /// A name must not steer the reviewer's terminal.
    private static func printable(_ line: String) -> String {
        String(
            String.UnicodeScalarView(line.unicodeScalars.map { $0.value < 32 && $0 != "\n" && $0 != "\t" ? "?" : $0 }))
    }
}
