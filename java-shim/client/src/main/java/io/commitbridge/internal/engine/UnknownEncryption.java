package io.commitbridge.internal.engine;

import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;

/** Finds settings of a connector that mention encryption, and that a job would silently drop. */
final class UnknownEncryption {
  private static final Pattern MENTION = Pattern.compile(
      "(?i:encrypt|kms|cme?k)|(?<![a-zA-Z])[sc]se[ck]?(?![a-z])|[SC]SE");
  /** {@link ProtectionSettings} applies or refuses these. */
  private static final Pattern KNOWN = Pattern.compile("fs\\.(" + String.join("|",
      "s3a\\.(fs\\.s3a\\.)?encryption\\.(algorithm|key|context|cse\\..*)",
      "s3a\\.(fs\\.s3a\\.)?server-side-encryption(-algorithm|\\.key)",
      "s3\\.(enableServerSideEncryption|serverSideEncryptionAlgorithm|(multipart\\.)?cse\\..*)",
      "s3\\.serverSideEncryption\\.kms\\.(keyId|customEncryptionContext)",
      "gs\\.encryption\\.(algorithm|key|key\\.hash)",
      "gs\\.storage\\.http\\.headers\\.(?i:x-goog-encryption).*",
      "azure\\.encryption\\.(encoded\\.client-provided-key(-sha)?|context\\.provider\\.type)",
      "azure\\.client-provided-encryption-key") + ")");
  private static final Pattern OF_ANOTHER_PLACE =
      Pattern.compile("^bucket\\.|\\.(dfs|blob)\\.core\\.");

  private UnknownEncryption() {}

  /** Returns only the keys, because a value may be a secret. */
  static Set<String> keysFor(Path path, Configuration conf) {
    String scheme = path.toUri().getScheme().toLowerCase(Locale.ROOT);
    String authority = String.valueOf(path.toUri().getAuthority());
    String ofBucket = "bucket." + ProtectionSettings.bucketOf(path) + ".";
    String ofAccount = "." + authority.substring(authority.indexOf('@') + 1);
    Pattern ofPlace = Pattern.compile(authority.contains("@")
        ? Pattern.quote(ofAccount) + "$" : "^" + Pattern.quote(ofBucket));
    OssBucket oss = new OssBucket(authority, conf);
    Set<String> keys = new TreeSet<>();
    for (String prefix : prefixesOf(scheme)) {
      conf.getPropsWithPrefix(prefix).forEach((rest, value) -> {
        String name = ofPlace.matcher(rest).replaceFirst("");
        if (!MENTION.matcher(name).find() || OF_ANOTHER_PLACE.matcher(name).find()) {
          return;
        }
        boolean isKnown = prefix.equals("fs.oss.")
            ? oss.reads(prefix + rest, name) : KNOWN.matcher(prefix + name).matches();
        if (!isKnown && !value.trim().matches("(?i)|false|none")) {
          keys.add(prefix + rest);
        }
      });
    }
    return keys;
  }

  private static List<String> prefixesOf(String scheme) {
    switch (scheme) {
      case "s3":
      case "s3n":
        return Arrays.asList("fs.s3a.", "fs.s3.", "fs.s3n.");
      case "oss":
        // JindoSDK used the second prefix before its version 4.
        return Arrays.asList("fs.oss.", "fs.jfs.cache.oss.");
      default:
        return Collections.singletonList(
            scheme.matches("(abfs|wasb)s?") ? "fs.azure." : "fs." + scheme + ".");
    }
  }
}
