# A Rails application around the manual's blocks, which are files of the working directory. It uses Devise if DEVISE is set.
require 'bundler/setup' if ENV['BUNDLE_GEMFILE']
require 'logger'
require 'net/http'
require 'rails'
require 'action_controller/railtie'
require 'active_support/core_ext/integer/time'

HAS_LOGINS = ENV['LOGINS_URL'].present?
SESSION_STORE = File.exist?('recipe.rb') ? File.read('recipe.rb').sub('86_400', ENV.fetch('LIFETIME_S', '86_400')) : ''
if ENV['DEVISE']
  require 'active_record/railtie'
  require 'devise'
  ENV['DATABASE_URL'] = "sqlite3:#{ENV.fetch('SHARED')}/shop.sqlite3?timeout=20000&pool=20"
end
require 'redis'
require 'redis-actionpack' if SESSION_STORE.include?(':redis_store')
if HAS_LOGINS
  require 'action_cable/engine'
  ENV['BUNDLE_GEMFILE'] ? Bundler.require : require('holdfast/logins')
elsif SESSION_STORE.include?('Holdfast')
  require 'holdfast/session_cache'
end
Rails.env = ENV['LOGINS_URL'] == 'memory://' && ENV['PRODUCTION'].blank? ? 'development' : 'production'

class Shop < Rails::Application
  config.load_defaults Rails::VERSION::STRING.to_f
  config.root = Dir.pwd
  config.eager_load = false
  config.cache_classes = true
  config.secret_key_base = 'keyboard cat'
  config.logger = Logger.new($stderr)
  config.log_level = HAS_LOGINS ? :info : :error
  config.action_controller.logger = config.action_view.logger = Logger.new(nil)
  config.middleware.delete Rails::Rack::Logger
  config.exceptions_app = ->(env) { ErrorsController.action(:show).call(env) }
  config.session_store :cookie_store, key: '_session_id'
  instance_eval(SESSION_STORE)
  if HAS_LOGINS
    instance_eval(File.read('logins.rb'))
    # As in the manual's settings for tests, this URL also replaces a `client`.
    config.holdfast_logins.url = 'memory://' if ENV['LOGINS_URL'] == 'memory://'
    config.holdfast_logins.limit = ENV['LIMIT'].presence&.to_i
    config.holdfast_logins.lifetime = ENV['MAX_AGE_S'].presence&.to_i&.seconds
    config.holdfast_logins.addresses = false if ENV['ADDRESSES'] == '0'
    config.action_cable.cable = { 'adapter' => 'async' }
    config.action_cable.logger = Logger.new(nil)
    config.action_cable.connection_class = -> { NamingConnection }
    if ENV['TENANT'].present?
      Object.const_set(:Current, Struct.new(:tenant).new(ENV.fetch('TENANT')))
      instance_eval(File.read('tenants.rb'))
      config.holdfast_logins.limit = ->(_user) { ENV['LIMIT'].presence&.to_i }
    end
  end

  config.after_initialize do
    require_relative 'pages'
    require_relative ENV['DEVISE'] ? 'devise_logins' : 'hand_made_logins'
    require './devices_controller' if HAS_LOGINS
    require_relative 'cable' if HAS_LOGINS
  end
  config.paths['config/routes.rb'] = File.expand_path('routes.rb', __dir__)
end
