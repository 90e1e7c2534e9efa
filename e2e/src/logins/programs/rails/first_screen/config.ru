# An ordinary application, which has nothing of Holdfast but the manual's first screen. It uses Devise if the Gemfile has it.
require 'bundler/setup'
require 'logger'
require 'rails'
require 'action_controller/railtie'
require 'active_record/railtie'
Bundler.require
ENV['DATABASE_URL'] = "sqlite3:#{Dir.pwd}/blog.sqlite3"

class Blog < Rails::Application
  config.load_defaults Rails::VERSION::STRING.to_f
  config.root = Dir.pwd
  config.eager_load = false
  config.cache_classes = true
  config.secret_key_base = 'keyboard cat'
  config.logger = Logger.new($stderr)
  config.action_controller.allow_forgery_protection = false
  config.paths['config/routes.rb'] = File.expand_path('routes.rb', __dir__)
  instance_eval(File.read('application.rb'))
end
Blog.initialize!
# Rails 8 loads the routes only on demand.
Blog.try(:reload_routes_unless_loaded)

ActiveRecord::Base.connection.create_table(:users) do |table|
  table.string :email, :encrypted_password
  table.datetime :remember_created_at
end
User.create!(id: ENV.fetch('USER_ID'), email: 'ann@example.com', password: 'secret')

class ApplicationController < ActionController::Base; end

class HomeController < ApplicationController
  def show = render(json: { user: current_user&.email })
end

run Blog
