internal import Base
internal import Catalog
internal import SQLSyntax

/// Statements are shown by SHOW CREATE and DESCRIBE EXTENDED: what is secret in their options is not.
extension SQLText {
    /// The text with *** for the values of secret options; `${NAME}` says nothing and stays.
    package var withoutSecrets: String { replacingSecrets { _, value in value.contains("${") ? nil : "***" } }

    /// `replacement` gets each secret option's name and value, and returns nil for one that stays.
    package func replacingSecrets(
        where isSecret: (String) -> Bool = { SpecOption.isSecret($0) }, by replacement: (String, String) -> String?
    ) -> String {
        var result = ""
        var start = 0
        let tokens = tokens
        for index in tokens.indices where tokens[index].isString && index > 1 {
            let sign = tokens[index - 1]
            let option = isSymbol(sign, "=") || isSymbol(sign, "=>") ? tokens[index - 2] : sign
            guard let word = option.isName ? name(option) : option.isString ? stringValue(option) : nil, isSecret(word),
                let value = stringValue(tokens[index]), let new = replacement(word, value)
            else { continue }
            result += string(start..<tokens[index].start) + sqlString(new)
            start = tokens[index].end
        }
        return result + string(start..<bytes.count)
    }
}
