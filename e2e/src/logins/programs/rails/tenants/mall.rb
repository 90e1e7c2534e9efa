# An application with a database for each tenant, and no setting for that. TENANCY is `shards` or `apartment`.
require 'json'
require 'logger'
require 'rails'
require 'action_controller/railtie'
require 'active_record/railtie'
require 'devise'
require 'holdfast/logins'

TENANTS = JSON.parse(ENV.fetch('TENANTS'))
HAS_SHARDS = ENV.fetch('TENANCY') == 'shards'
$LOAD_PATH << File.expand_path('stand_in', __dir__)
require 'apartment' unless HAS_SHARDS
Rails.env = 'production'
ENV['DATABASE_URL'] = "sqlite3:#{Dir.pwd}/main.sqlite3"

class Mall < Rails::Application
  config.load_defaults Rails::VERSION::STRING.to_f
  config.root = Dir.pwd
  config.eager_load = false
  config.cache_classes = true
  config.secret_key_base = 'keyboard cat'
  config.logger = Logger.new($stderr)
  config.log_level = :warn
  config.paths['config/routes.rb'] = File.expand_path('routes.rb', __dir__)
  config.action_controller.allow_forgery_protection = false
  instance_eval(File.read('application.rb'))
  config.holdfast_logins.session_keys = { clerk: :clerk_id }
  Object.autoload(:Clerk, File.expand_path('models.rb', __dir__))
end
Mall.initialize!
require_relative 'models'

class ApplicationController < ActionController::Base; end

class AccountsController < ApplicationController
  # The check of a CSRF token also loads the session before a controller has selected the tenant.
  before_action { session[:anything] if params[:early] }
  around_action { |_, action| in_tenant(params[:tenant], params.fetch(:role, :writing).to_sym, &action) }

  def who = render(json: { user: (scope == :clerk ? session[:clerk_id] : warden.authenticate(scope:)&.id)&.to_s })
  def list = render(json: holdfast_logins(scope).devices.map(&:id))
  def others = holdfast_logins(scope).end_other_devices
  def password = account.update!(password: 'another')
  def logout = reset_session

  # Without `proven`, this is an impersonation if the browser has a login.
  def login
    user = account
    user.try(:remember_me=, params[:remember])
    scope == :clerk ? session[:clerk_id] = user.id : warden.set_user(user, scope:)
    holdfast_logins(scope).start(authenticated: params[:proven].present?)
  end

  # A login from before the gem.
  def earlier = warden.session_serializer.store(account, scope)

  private

  def scope = params[:scope].to_sym
  def account = params[:scope].camelize.constantize.first
  def default_render = head(:ok)
end
