# frozen_string_literal: true

Gem::Specification.new do |spec|
  spec.name = 'holdfast-logins'
  spec.version = '0.12.0'
  spec.summary = 'Final logouts, logging out everywhere and a list of devices for Rails, kept in Holdfast'
  spec.authors = ['The Holdfast authors']
  spec.license = 'MIT'
  spec.files = Dir.glob(%w[lib/**/*.{rb,rake} sig/*.rbs *.gemspec LICENSE README.md], base: __dir__)
  spec.metadata['rubygems_mfa_required'] = 'true'

  spec.required_ruby_version = '>= 3.1'
  spec.add_dependency 'railties', '>= 6.1', '< 9'
  spec.add_dependency 'redis', '>= 4.8', '< 7'
end
