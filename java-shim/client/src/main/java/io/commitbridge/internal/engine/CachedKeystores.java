package io.commitbridge.internal.engine;

import java.io.IOException;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.security.alias.CredentialProvider;
import org.apache.hadoop.security.alias.CredentialProviderFactory;

/** A copy of a configuration that keeps its keystores. Hadoop loads them again for every key. */
final class CachedKeystores extends Configuration {
  private final Configuration ofKeystores;
  private List<CredentialProvider> providers;

  /**
   * Copies {@code settings}.
   *
   * @param ofKeystores names the keystores, and configures the FileSystems that hold them
   */
  CachedKeystores(Configuration settings, Configuration ofKeystores) {
    super(settings);
    this.ofKeystores = ofKeystores;
  }

  @Override
  public char[] getPasswordFromCredentialProviders(String key) throws IOException {
    if (providers == null) {
      providers = CredentialProviderFactory.getProviders(ofKeystores);
    }
    for (CredentialProvider provider : providers) {
      CredentialProvider.CredentialEntry entry = provider.getCredentialEntry(key);
      if (entry != null) {
        return entry.getCredential();
      }
    }
    // Only Hadoop knows the deprecated names of these keys, under which a keystore may hold them.
    return key.startsWith("fs.s3a.encryption.")
        ? ofKeystores.getPasswordFromCredentialProviders(key) : null;
  }
}
