AllCops:
  TargetRubyVersion: 3.1
  NewCops: enable
  SuggestExtensions: false

# Ruby 3.3.0 cannot forward an anonymous block from within another block.
Naming/BlockForwarding:
  Enabled: false

# As in the rest of the repository, files are limited by their job, and not methods by their lines.
Metrics:
  Enabled: false
