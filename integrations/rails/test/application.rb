# frozen_string_literal: true

# An application in its test environment, with two scopes of Devise and one of its own. No server runs.
ENV['RAILS_ENV'] = 'test'
ENV['DATABASE_URL'] = 'sqlite3::memory:'
%w[logger tmpdir rails action_controller/railtie active_record/railtie holdfast/logins devise].each { require _1 }
require 'minitest/autorun'

MANUAL = File.read(File.expand_path('../../../docs/using/frameworks/rails.md', __dir__))
def block(name) = MANUAL[/^```\w+ #{name}\n(.*?)^```/m, 1]

class Shop < Rails::Application
  config.load_defaults Rails::VERSION::STRING.to_f
  config.root = Dir.mktmpdir.tap { |root| Minitest.after_run { FileUtils.rm_rf(root) } }
  config.eager_load = false
  config.secret_key_base = 'keyboard cat'
  config.logger = Logger.new(nil)
  config.action_controller.allow_forgery_protection = false
  %w[rails-cache rails-logins rails-tests].each { |name| instance_eval(block(name)) }
  config.session_store :cookie_store, key: '_shop'
  config.holdfast_logins.session_keys = { clerk: :clerk_id }
  config.after_initialize { require_relative 'pages' }
  config.paths['config/routes.rb'] = File.expand_path('routes.rb', __dir__)
end
Shop.initialize!

%w[users admins clerks].each do |table|
  ActiveRecord::Base.connection.create_table(table) do |columns|
    columns.string :email, :encrypted_password, :password_digest, :reset_password_token
    columns.datetime :remember_created_at, :reset_password_sent_at
  end
end
