AllCops:
  TargetRubyVersion: 3.1
  NewCops: enable
  SuggestExtensions: false

# As in the rest of the repository, files are limited by their job, and not methods by their lines.
Metrics:
  Enabled: false
