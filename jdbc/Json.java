package leibrix.jdbc;

import java.util.ArrayList;
import java.util.List;

/** As much JSON as the link needs. A library would share the process with the drivers' own versions of it. */
final class Json {
    private Json() {}

    /** Names and values in turn. A value is a String, a number, a Boolean or null. */
    static String object(Object... members) {
        StringBuilder out = new StringBuilder("{");
        for (int at = 0; at < members.length; at += 2) {
            out.append(at == 0 ? "\"" : ",\"").append(members[at]).append("\":");
            if (members[at + 1] instanceof String) quote((String) members[at + 1], out);
            else out.append(members[at + 1]);
        }
        return out.append('}').toString();
    }

    /** Returns false if the text has half a surrogate pair, which UTF-8 cannot hold. */
    static boolean quote(String text, StringBuilder out) {
        boolean isValid = true;
        out.append('"');
        for (int at = 0; at < text.length(); ) {
            int point = text.codePointAt(at);
            at += Character.charCount(point);
            if (point == '"' || point == '\\') out.append('\\').append((char) point);
            else if (point < 0x20) out.append(point < 0x10 ? "\\u000" : "\\u00").append(Integer.toHexString(point));
            else if (point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE) isValid = false;
            else out.appendCodePoint(point);
        }
        out.append('"');
        return isValid;
    }

    /** The elements of an array of strings. */
    static List<String> strings(String json) {
        List<String> found = new ArrayList<>();
        for (int at = json.indexOf('"'); at >= 0; at = json.indexOf('"', at + 1)) {
            StringBuilder text = new StringBuilder();
            for (char next = json.charAt(++at); next != '"'; next = json.charAt(++at)) {
                if (next != '\\') {
                    text.append(next);
                } else if (json.charAt(++at) == 'u') {
                    text.append((char) Integer.parseInt(json.substring(at + 1, at + 5), 16));
                    at += 4;
                } else {
                    text.append("\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(json.charAt(at))));
                }
            }
            found.add(text.toString());
        }
        return found;
    }
}
